import { cpSync, mkdtempSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { intentLogsOf } from '@holdfast/metadata';
import {
  type ChunkId,
  type Command,
  decode,
  type ExtentSource,
  HoldfastError,
  type InodeNumber,
  type Intent,
  LIMITS,
  makeChunkId,
  type Operation,
  type PartitionId,
  type PeerNumber,
  ROOT_INODE,
  ROOT_VOLUME,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { FileJournal } from '../session/request-journal.ts';
import { Session } from '../session/session.ts';
import { ADDRESS, create, request, SessionShard } from '../session/test-shard.ts';
import { RETRY_MS } from '../write-back/batches/send-all.ts';
import { WRITE_BACK_DELAY_MS } from '../write-back/batches/sending-limits.ts';
import { ChangeLog } from '../write-back/journal/change-log.ts';
import { WriteBack } from '../write-back/write-back.ts';

const VOTERS = [1, 2, 3] as PeerNumber[];
const { volume } = ADDRESS;

describe('what a program syncs in a volume that its host has to itself', () => {
  let directory: string;
  let shard: SessionShard;
  /** Entries of each peer's intent log. */
  let written: Map<PeerNumber, Intent[]>;
  let isDown: (peer: PeerNumber) => boolean;
  let voters: readonly PeerNumber[];
  /** Bytes of the longest record that the log of changes has space for. */
  let room: number;
  let onLost: () => void;
  /** The chunk stores, and the second in which this host makes chunks. */
  let stores: { haveSpace: boolean; second: number };
  let behind: WriteBack;

  beforeEach(async () => {
    // Nothing is sent because its time has come.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    directory = mkdtempSync(join(tmpdir(), 'holdfast-intents-'));
    shard = new SessionShard();
    written = new Map(VOTERS.map((peer) => [peer, []]));
    isDown = () => false;
    voters = VOTERS;
    room = Number.POSITIVE_INFINITY;
    onLost = () => {};
    stores = { haveSpace: true, second: 1_000 };
    behind = start((descriptor, bytes) => (bytes.length > room ? 0 : writeSync(descriptor, bytes)));
    await behind.execute(ADDRESS, create('first'), request(2));
    await behind.view(ADDRESS, { view: 'attributes', ino: ROOT_INODE });
    await change('second', 4);
    // The shard has it: the logs are only being prepared.
    await behind.makeDurable(volume);
    await vi.waitUntil(() => operations().includes('keep-intents'));
    shard.commands.length = 0;
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
    rmSync(directory, { recursive: true });
  });

  function start(writeTo?: ConstructorParameters<typeof ChangeLog>[1]): WriteBack {
    const session = new Session({
      cluster: {
        callLeader: async (of, method, header) =>
          (await shard.callLeader(of, method, header)) as never,
      },
      journal: new FileJournal(directory),
      host: 'h',
      onNotice: () => {},
      volumesOf: async () => [volume],
      onEnded: async () => {},
      onRolledBack: async () => {},
      nowNs: () => 1_000_000n,
    });
    return new WriteBack({
      session,
      log: new ChangeLog(directory, writeTo),
      intents: { call, votersOf: () => voters },
      contents: {
        durable: async (operation) => operation,
        forget: () => {},
        isShort: false,
        store: async () => {
          if (!stores.haveSpace) throw new HoldfastError('ENOSPC');
          return makeChunkId(1 as PartitionId, 'a'.repeat(12), 0, stores.second);
        },
        fenced: (before) => {
          stores.second = before;
        },
        grow: async () => undefined,
        notesOf: () => [],
        damage: undefined,
        dirtyBytes: 0,
      },
      isCached: () => true,
      onLost: () => onLost(),
      nowNs: () => 1_000_000n,
    });
  }

  async function call(peer: PeerNumber, method: string, header: object): Promise<void> {
    if (isDown(peer)) throw new HoldfastError('UNREACHABLE');
    if (method !== 'intents.append') return;
    written.get(peer)?.push(decode((header as { intent: Uint8Array }).intent));
  }

  const operations = (): Operation['op'][] => shard.commands.map(({ operation }) => operation.op);
  const change = (name: string, id: number) => behind.execute(ADDRESS, create(name), request(id));
  const namesAt = (peer: number): string[] =>
    (written.get(peer as PeerNumber) ?? []).flatMap(({ steps }) => steps.flatMap(nameOf));
  const batches = (): Command[] =>
    shard.commands.filter(({ operation }) => operation.op === 'batch');
  const write = (source: ExtentSource): Operation => ({
    op: 'write-extents',
    ino: 2 as InodeNumber,
    extents: [{ offset: 0, length: 4, source }],
    append: false,
    killPrivileges: false,
  });

  it('is written by a majority of the voters, and reaches the shard later, all together', async () => {
    for (const id of [6, 8, 10]) {
      await change(`f${id}`, id);
      await behind.makeDurable(volume);
    }
    expect([1, 2, 3].map(namesAt)).toEqual([['f6', 'f8', 'f10'], ['f6', 'f8', 'f10'], []]);
    expect(operations()).toEqual([]);
    await behind.sync(volume);
    expect(operations()).toEqual(['batch']);
    expect(written.get(VOTERS[0] as PeerNumber)?.map(({ sequence }) => sequence)).toEqual(
      Array(3).fill(batches()[0]?.sequence),
    );
  });

  it('is sent under the same number by the next mount daemon, with what was not synced', async () => {
    await change('synced', 6);
    await behind.makeDurable(volume);
    const sequence = written.get(VOTERS[0] as PeerNumber)?.[0]?.sequence;
    behind.abandon();
    behind = start();
    behind.resumed(() => false);
    await behind.sync(volume);
    expect(batches().map((command) => command.sequence)).toEqual([sequence]);
  });

  it('makes no other shard keep answers while the next mount daemon cannot send it', async () => {
    await change('synced', 6);
    await behind.makeDurable(volume);
    behind.abandon();
    const other = new SessionShard();
    shard.callLeader = (of, method, header) =>
      of === ADDRESS.shard ? new Promise(() => {}) : other.callLeader(of, method, header);
    behind = start();
    behind.resumed(() => false);
    const elsewhere = { shard: 2 as ShardId, volume: ROOT_VOLUME };
    await behind.execute(elsewhere, { op: 'close-session' }, request(8));
    expect(other.commands.map((one) => one.sequence - one.answeredBelow)).toEqual([0]);
  });

  it('goes to the shard while one of these peers does not answer', async () => {
    isDown = (peer) => peer === 2;
    await change('f6', 6);
    await behind.makeDurable(volume);
    expect(operations()).toEqual(['batch']);
    // It was written where it could be: under the number that the shard knows by now.
    expect(namesAt(1)).toEqual(['f6']);
  });

  it('goes to the shard when a majority is more than these peers, until others are found', async () => {
    voters = [1, 2, 3, 4, 5] as PeerNumber[];
    await change('f6', 6);
    await behind.makeDurable(volume);
    expect(operations()).toContain('batch');
    await vi.waitFor(() => expect(operations()).toContain('keep-intents'));
    await change('f8', 8);
    await behind.makeDurable(volume);
    expect([1, 2, 3].map(namesAt)).toEqual([['f8'], ['f8'], ['f8']]);
  });

  /** The mount daemon is killed while the shard is away, and the log of changes has space for so many bytes. */
  async function killWithFullLog(bytes: number): Promise<void> {
    shard.before = () => new Promise(() => {});
    room = bytes;
    void change('never answered', 8);
    await new Promise((resolve) => setImmediate(resolve));
    behind.abandon();
    shard.before = async () => {};
    behind = start();
    await behind.view(ADDRESS, { view: 'space' });
  }

  it('is left to the intent logs when the next mount daemon cannot be told of it', async () => {
    await change('synced', 6);
    await behind.makeDurable(volume);
    const [before] = shard.sessions;
    await killWithFullLog(100);
    expect(shard.sessions.size).toBe(2);
    expect([...shard.sessions].at(-1)).not.toBe(before);
  });

  it.each([
    ['forgotten a change that was answered', 1],
    ['no note of a change on its way', 0],
  ])('has another session after a kill when the full log has %s', async (_, answered) => {
    if (answered > 0) await change('answered', 6);
    await killWithFullLog(0);
    expect(shard.sessions.size).toBe(2);
  });

  it('keeps its session after a kill, and the last answer, when all was sent that the log had no space for', async () => {
    room = 0;
    shard.before = async () => {
      room = Number.POSITIVE_INFINITY;
    };
    const { attributes } = await change('once', 6);
    behind.abandon();
    behind = start();
    expect((await change('once', 6)).attributes?.ino).toBe(attributes?.ino);
    await behind.view(ADDRESS, { view: 'space' });
    expect(shard.sessions.size).toBe(1);
  });

  it('is sent by the third mount daemon when the second one had no space', async () => {
    await change('synced', 6);
    await behind.makeDurable(volume);
    behind.abandon();
    new ChangeLog(directory, () => 0).close();
    behind = start();
    behind.resumed(() => false);
    await behind.view(ADDRESS, { view: 'lookup', parent: ROOT_INODE, name: 'synced' });
  });

  it('goes to the shard when there is a chunk among it', async () => {
    const chunk = { chunk: '1'.repeat(32) as ChunkId, chunkOffset: 0, chunkLength: 4 };
    await behind.execute(ADDRESS, write({ kind: 'chunk', ...chunk }), request(6));
    await change('small', 8);
    await behind.makeDurable(volume);
    expect(operations()).toEqual(['batch']);
    expect(namesAt(1)).toEqual([]);
  });

  it('goes to the shard when there is no space to note that it is in intent logs', async () => {
    await change('synced', 6);
    room = 0;
    await behind.makeDurable(volume);
    expect(operations()).toEqual(['batch']);
  });

  it.each([
    ['its chunk seems too old', () => shard.internal({ op: 'raise-gc-watermark', before: 2_000 })],
    ['the chunk stores are full', () => Object.assign(stores, { haveSpace: false })],
  ])('reaches the shard when %s', async (_, fault) => {
    const ino = 2 as InodeNumber;
    const source = { kind: 'inline', bytes: new Uint8Array(32_768) } as const;
    for (const id of [6, 8]) {
      const extents = [{ offset: 0, length: 32_768, source }];
      await behind.execute(
        ADDRESS,
        { op: 'write-extents', ino, extents, append: true, killPrivileges: false },
        request(id),
      );
      await behind.makeDurable(volume);
    }
    expect(operations()).toEqual([]);
    fault();
    await behind.end(volume);
    expect((await behind.view(ADDRESS, { view: 'attributes', ino })).attributes.size).toBe(65_536);
  });

  it.each([false, true])(
    'has new logs when other peers vote, without another fsync (next daemon: %s)',
    async (isNext) => {
      if (isNext) {
        behind.abandon();
        behind = start();
      }
      voters = [1, 2, 3, 4, 5] as PeerNumber[];
      behind.intentsAreOn(ADDRESS.shard, VOTERS.slice(0, 2));
      await vi.waitUntil(() => operations().includes('keep-intents'));
      expect(shard.commands.at(-1)?.operation).toMatchObject({ peers: [1, 2, 3] });
    },
  );

  it('leaves no number open when it is lost after an outage', async () => {
    await change('synced', 6);
    await behind.makeDurable(volume);
    shard.before = () => Promise.reject(new HoldfastError('NO_QUORUM'));
    await expect(behind.sync(volume)).rejects.toMatchObject({ code: 'NO_QUORUM' });
    const chunk = { chunk: '1'.repeat(32) as ChunkId, chunkOffset: 0, chunkLength: 4 };
    behind.lost(volume);
    shard.before = async () => {};
    behind.answered(2);
    await behind.execute(ADDRESS, write({ kind: 'chunk', ...chunk }), request(8));
    const last = shard.commands.findLast(({ operation }) => operation.op === 'write-extents');
    expect(last?.answeredBelow).toBe(last?.sequence);
  });

  const names = async (): Promise<string[]> => {
    const view = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 10 };
    const asked = { session: [...shard.sessions][0], volume, view };
    type Listing = { entries: { name: string }[] };
    const { header } = await shard.callLeader<Listing>(ADDRESS.shard, 'meta.view', asked);
    return header.entries.map(({ name }) => name);
  };

  it.each(['NO_QUORUM', 'DISK_FAILED', 'CORRUPT', 'INTERNAL'] as const)(
    'is sent again unasked when the try that a program waited for has ended with %s',
    async (code) => {
      await change('synced', 6);
      await behind.makeDurable(volume);
      shard.before = () => Promise.reject(new HoldfastError(code));
      await expect(behind.sync(volume)).rejects.toMatchObject({ code });
      shard.before = async () => {};
      await vi.advanceTimersByTimeAsync(RETRY_MS);
      expect(await names()).toContain('synced');
    },
  );

  it('is sent again unasked when its time came during a try that failed', async () => {
    const outcome = Promise.withResolvers<void>();
    shard.before = () => outcome.promise;
    for (const id of [6, 8]) {
      await change(`f${id}`, id);
      await vi.advanceTimersByTimeAsync(WRITE_BACK_DELAY_MS);
    }
    shard.before = async () => {};
    outcome.reject(new HoldfastError('NO_QUORUM'));
    await vi.advanceTimersByTimeAsync(2 * RETRY_MS);
    expect(await names()).toEqual(expect.arrayContaining(['f6', 'f8']));
  });

  it('is not sent again by a mount that has ended during a try', async () => {
    const outcome = Promise.withResolvers<void>();
    const before = vi.fn<() => Promise<void>>(() => outcome.promise);
    await change('left', 6);
    shard.before = before;
    const syncing = behind.sync(volume);
    await vi.advanceTimersByTimeAsync(0);
    behind.abandon();
    outcome.reject(new HoldfastError('SHUTTING_DOWN'));
    await expect(syncing).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
    await vi.advanceTimersByTimeAsync(5 * RETRY_MS);
    expect(before).toHaveBeenCalledOnce();
  });

  it('is told as lost when the shard finds a record damaged that it needs', async () => {
    const lost = vi.fn<() => void>();
    onLost = lost;
    await change('synced', 6);
    const header = { ok: false, code: 'CORRUPT' };
    vi.spyOn(shard, 'callLeader').mockResolvedValueOnce({ header, retried: false });
    await expect(behind.sync(volume)).rejects.toMatchObject({ code: 'CORRUPT' });
    expect(lost).toHaveBeenCalledOnce();
  });

  it('takes effect once when the mount daemon is killed just as it hears of a replay', async () => {
    const [parent, newParent] = [ROOT_INODE, ROOT_INODE];
    const both = { parent, name: 'first', newParent, newName: 'second' };
    await behind.execute(ADDRESS, { op: 'rename', ...both, flag: 'exchange' }, request(6));
    await behind.makeDurable(volume);
    const [of] = [...shard.sessions] as [SessionId];
    const { epoch } = intentLogsOf(shard.state, of);
    const [{ sequence, steps, nextInode }] = written.get(VOTERS[0] as PeerNumber) as [Intent];
    const replay = { of, epoch, batches: [{ sequence, steps, nextInode }], keepsDelegation: true };
    shard.internal({ op: 'replay-intents', ...replay }, volume);
    const atKill = mkdtempSync(join(tmpdir(), 'holdfast-intents-'));
    onLost = () => cpSync(directory, atKill, { recursive: true });
    shard.before = async ({ operation }) => {
      if (operation.op !== 'batch') await new Promise(() => {});
    };
    await expect(behind.sync(volume)).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    behind.abandon();
    rmSync(directory, { recursive: true });
    [directory, onLost] = [atKill, () => {}];
    behind = start();
    behind.resumed(() => false);
    await expect(behind.sync(volume)).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  });

  it('keeps its number when the mount daemon is killed just before it notes a loss', async () => {
    await change('synced', 6);
    await behind.makeDurable(volume);
    const [{ sequence }] = written.get(VOTERS[0] as PeerNumber) as [Intent];
    const atKill = mkdtempSync(join(tmpdir(), 'holdfast-intents-'));
    vi.spyOn(ChangeLog.prototype, 'lost').mockImplementationOnce(() => {
      cpSync(directory, atKill, { recursive: true });
      return [];
    });
    behind.lost(volume);
    behind.abandon();
    rmSync(directory, { recursive: true });
    directory = atKill;
    behind = start();
    behind.resumed(() => false);
    await behind.sync(volume);
    expect(batches().map((batch) => batch.sequence)).toEqual([sequence]);
  });

  it('leaves a recall that comes after a downgrade to be repeated', async () => {
    const again = vi.fn<() => void>();
    const sent = Promise.withResolvers<void>();
    shard.before = async ({ operation }) => {
      if (operation.op !== 'acquire-delegation' || operation.exclusive !== false) return;
      expect(behind.share(volume, again)).toBe(true);
      sent.resolve();
    };
    behind.share(volume, () => {});
    await sent.promise;
    await vi.waitUntil(() => !behind.isWhole(volume));
    expect(again).toHaveBeenCalledOnce();
  });

  it('reaches the shard when a downgrade was long in flight', async () => {
    const arrival = Promise.withResolvers<void>();
    shard.before = async ({ operation }) => {
      if (operation.op === 'acquire-delegation' && !operation.exclusive) await arrival.promise;
    };
    behind.share(volume, () => {});
    await vi.waitUntil(() => operations().includes('acquire-delegation'));
    // It is time to ask for the volume again, and a heartbeat is answered.
    vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000);
    await vi.advanceTimersByTimeAsync(LIMITS.sessionKeepaliveMs);
    await change('meanwhile', 6);
    await behind.view(ADDRESS, { view: 'attributes', ino: ROOT_INODE });
    arrival.resolve();
    await new Promise((resolve) => setImmediate(resolve));
    await change('synced', 8);
    await behind.makeDurable(volume);
    await behind.end(volume);
    await behind.view(ADDRESS, { view: 'lookup', parent: ROOT_INODE, name: 'synced' });
  });

  it('is in the shard when that took the volume back during a long silence', async () => {
    const [of] = [...shard.sessions] as [SessionId];
    const { epoch } = intentLogsOf(shard.state, of);
    shard.internal({ op: 'replay-intents', of, epoch, batches: [] }, volume);
    // The peers take entries, as they do once an fsync in another volume has had new logs begun.
    vi.spyOn(performance, 'now').mockReturnValue(performance.now() + LIMITS.exclusiveReturnMs);
    await vi.advanceTimersByTimeAsync(LIMITS.sessionKeepaliveMs);
    await change('synced', 6);
    await behind.makeDurable(volume);
    await behind.end(volume);
    await behind.view(ADDRESS, { view: 'lookup', parent: ROOT_INODE, name: 'synced' });
  });

  it('waits for what was on its way to the shard before', async () => {
    const arrival = Promise.withResolvers<void>();
    shard.before = () => arrival.promise;
    await change('on its way', 6);
    const sent = behind.sync(volume);
    await change('synced', 8);
    let isSafe = false;
    const secured = behind.makeDurable(volume).then(() => {
      isSafe = true;
    });
    await new Promise((resolve) => setImmediate(resolve));
    expect(isSafe).toBe(false);
    arrival.resolve();
    await Promise.all([sent, secured]);
    expect(namesAt(1)).toEqual(['synced']);
  });
});

function nameOf({ operation }: Intent['steps'][number]): string[] {
  return operation.op === 'create' ? [operation.name] : [];
}
