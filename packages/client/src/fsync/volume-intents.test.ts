import { cpSync, mkdtempSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { IntentSink } from '@holdfast/intent-log/stream';
import { sinkOf } from '@holdfast/intent-log/testing/writers';
import { intentLogsOf } from '@holdfast/metadata';
import {
  type ChunkId,
  type Command,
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
import { ADDRESS, create, request, SessionShard } from '../session/test-shard.ts';
import { startClient } from '../volume/test-client.ts';
import { RETRY_MS } from '../write-back/batches/send-all.ts';
import { SYNCED_DELAY_MS, WRITE_BACK_DELAY_MS } from '../write-back/batches/sending-limits.ts';
import { ChangeLog, type ChangeLogOptions } from '../write-back/journal/change-log.ts';

type Client = ReturnType<typeof startClient>;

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
  let client: Client;
  let nowNs: bigint;

  beforeEach(async () => {
    // Nothing is sent because its time has come.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    directory = mkdtempSync(join(tmpdir(), 'holdfast-intents-'));
    shard = new SessionShard();
    written = new Map(VOTERS.map((peer) => [peer, []]));
    isDown = () => false;
    voters = VOTERS;
    nowNs = 1_000_000n;
    room = Number.POSITIVE_INFINITY;
    onLost = () => {};
    stores = { haveSpace: true, second: 1_000 };
    client = start((descriptor, bytes) => (bytes.length > room ? 0 : writeSync(descriptor, bytes)));
    await client.volume.changes.execute(create('first'), request(2));
    await client.volume.changes.view({ view: 'attributes', ino: ROOT_INODE });
    await change('second', 4);
    // The shard has it: the logs are only being prepared.
    await client.volume.changes.makeDurable();
    await vi.waitUntil(() => operations().includes('keep-intents'));
    shard.commands.length = 0;
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
    rmSync(directory, { recursive: true });
  });

  function start(writeTo?: ChangeLogOptions['writeTo']): Client {
    return startClient({
      shard,
      directory,
      writeTo,
      intents: { open, votersOf: () => voters },
      contents: {
        store: async () => {
          if (!stores.haveSpace) throw new HoldfastError('ENOSPC');
          return makeChunkId(1 as PartitionId, 'a'.repeat(12), 0, stores.second);
        },
        fenced: (before) => {
          stores.second = before;
        },
      },
      onChangesLost: () => onLost(),
      nowNs: () => nowNs,
    });
  }

  async function open(peer: PeerNumber): Promise<IntentSink> {
    const reach = (): void => {
      if (isDown(peer)) throw new HoldfastError('UNREACHABLE');
    };
    reach();
    return sinkOf((intent) => {
      reach();
      written.get(peer)?.push(intent);
    });
  }

  const operations = (): Operation['op'][] => shard.commands.map(({ operation }) => operation.op);
  const change = (name: string, id: number) =>
    client.volume.changes.execute(create(name), request(id));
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
      await client.volume.changes.makeDurable();
    }
    expect([1, 2, 3].map(namesAt)).toEqual([['f6', 'f8', 'f10'], ['f6', 'f8', 'f10'], []]);
    expect(operations()).toEqual([]);
    await client.volume.changes.sync();
    expect(operations()).toEqual(['batch']);
    expect(written.get(VOTERS[0] as PeerNumber)?.map(({ sequence }) => sequence)).toEqual(
      Array(3).fill(batches()[0]?.sequence),
    );
  });

  async function pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 50) {
      nowNs += 50_000_000n;
      await vi.advanceTimersByTimeAsync(50);
    }
  }

  it('waits longer for its batch than what is not synced', async () => {
    await change('synced', 6);
    await client.volume.changes.makeDurable();
    await pass(SYNCED_DELAY_MS - 50);
    expect(operations()).toEqual([]);
    await pass(50);
    await vi.waitUntil(() => batches().length === 1);
  });

  it('does not keep a later change waiting that is not synced', async () => {
    await change('synced', 6);
    await client.volume.changes.makeDurable();
    await pass(WRITE_BACK_DELAY_MS + 50);
    await change('unsynced', 8);
    await pass(WRITE_BACK_DELAY_MS);
    expect(batches()).toHaveLength(2);
  });

  it('is sent under the same number by the next mount daemon, with what was not synced', async () => {
    await change('synced', 6);
    await client.volume.changes.makeDurable();
    const sequence = written.get(VOTERS[0] as PeerNumber)?.[0]?.sequence;
    client.volumes.abandon();
    client = start();
    client.volumes.writeBack.resumed(() => false);
    await client.volume.changes.sync();
    expect(batches().map((command) => command.sequence)).toEqual([sequence]);
  });

  it('makes no other shard keep answers while the next mount daemon cannot send it', async () => {
    await change('synced', 6);
    await client.volume.changes.makeDurable();
    client.volumes.abandon();
    const other = new SessionShard();
    shard.callLeader = (of, method, header) =>
      of === ADDRESS.shard ? new Promise(() => {}) : other.callLeader(of, method, header);
    client = start();
    client.volumes.writeBack.resumed(() => false);
    const elsewhere = { shard: 2 as ShardId, volume: ROOT_VOLUME };
    await client.volumes.at(elsewhere).changes.execute({ op: 'close-session' }, request(8));
    expect(other.commands.map((one) => one.sequence - one.answeredBelow)).toEqual([0]);
  });

  it('goes to the shard while one of these peers does not answer', async () => {
    isDown = (peer) => peer === 2;
    await change('f6', 6);
    await client.volume.changes.makeDurable();
    expect(operations()).toEqual(['batch']);
    // It was written where it could be: under the number that the shard knows by now.
    expect(namesAt(1)).toEqual(['f6']);
  });

  it('goes to the shard when a majority is more than these peers, until others are found', async () => {
    voters = [1, 2, 3, 4, 5] as PeerNumber[];
    await change('f6', 6);
    await client.volume.changes.makeDurable();
    expect(operations()).toContain('batch');
    await vi.waitFor(() => expect(operations()).toContain('keep-intents'));
    await change('f8', 8);
    await client.volume.changes.makeDurable();
    expect([1, 2, 3].map(namesAt)).toEqual([['f8'], ['f8'], ['f8']]);
  });

  /** The mount daemon is killed while the shard is away, and the log of changes has space for so many bytes. */
  async function killWithFullLog(bytes: number): Promise<void> {
    shard.before = () => new Promise(() => {});
    room = bytes;
    void change('never answered', 8);
    await new Promise((resolve) => setImmediate(resolve));
    client.volumes.abandon();
    shard.before = async () => {};
    client = start();
    await client.volume.changes.view({ view: 'space' });
  }

  it('is left to the intent logs when the next mount daemon cannot be told of it', async () => {
    await change('synced', 6);
    await client.volume.changes.makeDurable();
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
    client.volumes.abandon();
    client = start();
    expect((await change('once', 6)).attributes?.ino).toBe(attributes?.ino);
    await client.volume.changes.view({ view: 'space' });
    expect(shard.sessions.size).toBe(1);
  });

  it('is sent by the third mount daemon when the second one had no space', async () => {
    await change('synced', 6);
    await client.volume.changes.makeDurable();
    client.volumes.abandon();
    new ChangeLog(directory, { writeTo: () => 0 }).close();
    client = start();
    client.volumes.writeBack.resumed(() => false);
    await client.volume.changes.view({ view: 'lookup', parent: ROOT_INODE, name: 'synced' });
  });

  it('goes to the shard when there is a chunk among it', async () => {
    const chunk = { chunk: '1'.repeat(32) as ChunkId, chunkOffset: 0, chunkLength: 4 };
    await client.volume.changes.execute(write({ kind: 'chunk', ...chunk }), request(6));
    await change('small', 8);
    await client.volume.changes.makeDurable();
    expect(operations()).toEqual(['batch']);
    expect(namesAt(1)).toEqual([]);
  });

  it('goes to the shard when there is no space to note that it is in intent logs', async () => {
    await change('synced', 6);
    room = 0;
    await client.volume.changes.makeDurable();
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
      await client.volume.changes.execute(
        { op: 'write-extents', ino, extents, append: true, killPrivileges: false },
        request(id),
      );
      await client.volume.changes.makeDurable();
    }
    expect(operations()).toEqual([]);
    fault();
    await client.volume.changes.transitions.endWhole();
    expect((await client.volume.changes.view({ view: 'attributes', ino })).attributes.size).toBe(
      65_536,
    );
  });

  it.each([false, true])(
    'has new logs when other peers vote, without another fsync (next daemon: %s)',
    async (isNext) => {
      if (isNext) {
        client.volumes.abandon();
        client = start();
      }
      voters = [1, 2, 3, 4, 5] as PeerNumber[];
      client.volumes.writeBack.intentsAreOn(ADDRESS.shard, VOTERS.slice(0, 2));
      await vi.waitUntil(() => operations().includes('keep-intents'));
      expect(shard.commands.at(-1)?.operation).toMatchObject({ peers: [1, 2, 3] });
    },
  );

  it('leaves no number open when it is lost after an outage', async () => {
    await change('synced', 6);
    await client.volume.changes.makeDurable();
    shard.before = () => Promise.reject(new HoldfastError('NO_QUORUM'));
    await expect(client.volume.changes.sync()).rejects.toMatchObject({ code: 'NO_QUORUM' });
    const chunk = { chunk: '1'.repeat(32) as ChunkId, chunkOffset: 0, chunkLength: 4 };
    client.volume.changes.lost();
    shard.before = async () => {};
    client.volumes.writeBack.answered(2);
    await client.volume.changes.execute(write({ kind: 'chunk', ...chunk }), request(8));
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
      await client.volume.changes.makeDurable();
      shard.before = () => Promise.reject(new HoldfastError(code));
      await expect(client.volume.changes.sync()).rejects.toMatchObject({ code });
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
    const syncing = client.volume.changes.sync();
    await vi.advanceTimersByTimeAsync(0);
    client.volumes.abandon();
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
    await expect(client.volume.changes.sync()).rejects.toMatchObject({ code: 'CORRUPT' });
    expect(lost).toHaveBeenCalledOnce();
  });

  it('takes effect once when the mount daemon is killed just as it hears of a replay', async () => {
    const [parent, newParent] = [ROOT_INODE, ROOT_INODE];
    const both = { parent, name: 'first', newParent, newName: 'second' };
    await client.volume.changes.execute({ op: 'rename', ...both, flag: 'exchange' }, request(6));
    await client.volume.changes.makeDurable();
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
    await expect(client.volume.changes.sync()).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    client.volumes.abandon();
    rmSync(directory, { recursive: true });
    [directory, onLost] = [atKill, () => {}];
    client = start();
    client.volumes.writeBack.resumed(() => false);
    await expect(client.volume.changes.sync()).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  });

  it('keeps its number when the mount daemon is killed just before it notes a loss', async () => {
    await change('synced', 6);
    await client.volume.changes.makeDurable();
    const [{ sequence }] = written.get(VOTERS[0] as PeerNumber) as [Intent];
    const atKill = mkdtempSync(join(tmpdir(), 'holdfast-intents-'));
    vi.spyOn(ChangeLog.prototype, 'lost').mockImplementationOnce(() => {
      cpSync(directory, atKill, { recursive: true });
      return [];
    });
    client.volume.changes.lost();
    client.volumes.abandon();
    rmSync(directory, { recursive: true });
    directory = atKill;
    client = start();
    client.volumes.writeBack.resumed(() => false);
    await client.volume.changes.sync();
    expect(batches().map((batch) => batch.sequence)).toEqual([sequence]);
  });

  it('returns the volume when a recall comes after its downgrade was sent', async () => {
    shard.before = async ({ operation }) => {
      if (operation.op === 'downgrade-delegation') client.volume.recalled();
    };
    client.volume.recalled();
    await vi.waitUntil(() => operations().includes('return-delegation'));
    expect(operations().slice(-2)).toEqual(['downgrade-delegation', 'return-delegation']);
  });

  it('reaches the shard when a downgrade was long in flight', async () => {
    const arrival = Promise.withResolvers<void>();
    shard.before = async ({ operation }) => {
      if (operation.op === 'downgrade-delegation') await arrival.promise;
    };
    client.volume.recalled();
    await vi.waitUntil(() => operations().includes('downgrade-delegation'));
    shard.offerAgain();
    await change('meanwhile', 6);
    await client.volume.changes.view({ view: 'attributes', ino: ROOT_INODE });
    arrival.resolve();
    await new Promise((resolve) => setImmediate(resolve));
    await change('synced', 8);
    await client.volume.changes.makeDurable();
    await client.volume.changes.transitions.endWhole();
    await client.volume.changes.view({ view: 'lookup', parent: ROOT_INODE, name: 'synced' });
  });

  it('is in the shard when that took the volume back during a long silence', async () => {
    const [of] = [...shard.sessions] as [SessionId];
    const { epoch } = intentLogsOf(shard.state, of);
    shard.internal({ op: 'replay-intents', of, epoch, batches: [] }, volume);
    // The peers take entries, as they do once an fsync in another volume has had new logs begun.
    vi.spyOn(performance, 'now').mockReturnValue(performance.now() + LIMITS.exclusiveReturnMs);
    await vi.advanceTimersByTimeAsync(LIMITS.sessionKeepaliveMs);
    await change('synced', 6);
    await client.volume.changes.makeDurable();
    await client.volume.changes.transitions.endWhole();
    await client.volume.changes.view({ view: 'lookup', parent: ROOT_INODE, name: 'synced' });
  });

  it('waits for what was on its way to the shard before', async () => {
    const arrival = Promise.withResolvers<void>();
    shard.before = () => arrival.promise;
    await change('on its way', 6);
    const sent = client.volume.changes.sync();
    await change('synced', 8);
    let isSafe = false;
    const secured = client.volume.changes.makeDurable().then(() => {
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
