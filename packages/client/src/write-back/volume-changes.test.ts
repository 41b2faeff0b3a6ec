import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type ChunkId,
  type Command,
  type ExtentWrite,
  HoldfastError,
  type InodeNumber,
  type Operation,
  ROOT_INODE,
  type SessionId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Delegation } from '../delegation/delegation.ts';
import type { Session } from '../session/session.ts';
import { ADDRESS, create, request, SessionShard, SHARD } from '../session/test-shard.ts';
import { startClient } from '../volume/test-client.ts';
import { ChangeLog } from './journal/change-log.ts';
import type { VolumeChanges } from './volume-changes.ts';

/** A mount daemon, as far as it changes the volume. */
interface Daemon {
  readonly session: Session;
  readonly log: ChangeLog;
  readonly changes: VolumeChanges;
  readonly delegation: Delegation;
  readonly losses: string[];
}

type WriteTo = (descriptor: number, bytes: Uint8Array) => number;

describe('changes of a volume', () => {
  let isFull: boolean;
  let shard: SessionShard;
  let directory: string;
  /** Called when the shard has applied a command, before its answer arrives. */
  let applied: (command: Command) => Promise<void>;
  /** See DirtyChunks. */
  let durable: (operation: Operation) => Promise<Operation>;
  let isShort: boolean;
  let nowNs: bigint;

  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    isFull = false;
    shard = new SessionShard();
    directory = mkdtempSync(join(tmpdir(), 'holdfast-changes-'));
    applied = async () => {};
    durable = async (operation) => operation;
    isShort = false;
    nowNs = 1n;
  });
  afterEach(() => {
    vi.useRealTimers();
    rmSync(directory, { recursive: true });
  });

  /** Begins, or goes on with what a killed one left. */
  function start(writeTo?: WriteTo): Daemon {
    const losses: string[] = [];
    const log = new ChangeLog(directory, { writeTo });
    const { volumes, volume } = startClient({
      shard: {
        callLeader: async (of, method, header) => {
          const outcome = await shard.callLeader(of, method, header);
          if (method === 'meta.execute') await applied((header as { command: Command }).command);
          return outcome as never;
        },
      },
      directory,
      log,
      contents: {
        durable: (operation) => durable(operation),
        isShort,
        store: async () => {
          if (isShort) throw new HoldfastError('ENOSPC');
          return '1'.repeat(32) as ChunkId;
        },
      },
      onChangesLost: () => losses.push('lost'),
      nowNs: () => nowNs,
    });
    const { changes, delegation } = volume;
    return { session: volumes.session, log, changes, delegation, losses };
  }

  /** A client with the volume's write delegation. */
  async function holding(writeTo?: WriteTo): Promise<Daemon> {
    const daemon = start(writeTo);
    await daemon.changes.execute(create('first'), request(2));
    await daemon.changes.view({ view: 'attributes', ino: ROOT_INODE });
    expect(operations()).toEqual(['create', 'acquire-delegation']);
    return daemon;
  }

  const operations = (): Operation['op'][] => shard.commands.map(({ operation }) => operation.op);

  async function names({ session }: Daemon): Promise<string[]> {
    const view = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 100 } as const;
    return (await session.view(ADDRESS, view)).entries.map(({ name }) => name);
  }

  it('take the offers for all running changes in one request', async () => {
    const { session, changes, delegation } = start();
    for (const id of [2, 4])
      await session.execute(
        ADDRESS,
        { ...create(`d${id}`), kind: 'directory' } as Operation,
        request(id),
      );
    shard.before = async ({ operation }) => {
      if (operation.op === 'create') await new Promise(setImmediate);
      if (operation.op === 'create') shard.offer = [operation.parent];
    };
    const inside = (parent: number) => ({ ...create('f'), parent }) as Operation;
    await Promise.all([2, 3].map((parent) => changes.execute(inside(parent), request(4 * parent))));
    await changes.view({ view: 'attributes', ino: ROOT_INODE });
    expect(operations().slice(4)).toEqual(['acquire-delegation']);
    expect([...delegation.directories]).toEqual([2, 3]);
  });

  it('are answered at once and sent together, by the time that someone waits for them', async () => {
    const daemon = await holding();
    const { changes } = daemon;
    for (const id of [4, 6, 8]) {
      const answer = await changes.execute(create(`f${id}`), request(id));
      expect(answer).toMatchObject({ created: true, attributes: { ino: id / 2 + 1 } });
    }
    await expect(changes.execute(create('f4'), request(10))).rejects.toMatchObject({
      code: 'EEXIST',
    });
    expect(await names(daemon)).toEqual(['first']);
    const view = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 100 } as const;
    expect((await changes.view(view)).entries).toHaveLength(4);
    expect(operations()).toHaveLength(2);
    await changes.sync();
    expect(operations().slice(2)).toEqual(['batch']);
    expect(await names(daemon)).toEqual(['first', 'f4', 'f6', 'f8']);
  });

  it('let a caller that is being killed go while the shard is silent, and do nothing for it', async () => {
    const daemon = await holding();
    const { changes } = daemon;
    await changes.execute(create('second'), request(4));
    const silence = Promise.withResolvers<void>();
    applied = () => silence.promise;
    nowNs += 10n ** 11n;
    const killed = { ...request(6), signal: AbortSignal.abort() };
    const eintr = { code: 'EINTR' };
    await expect(changes.execute(create('third'), killed)).rejects.toMatchObject(eintr);
    const ended = changes.transitions.endWhole();
    await expect(changes.view({ view: 'space' }, killed.signal)).rejects.toMatchObject(eintr);
    silence.resolve();
    await ended;
    expect(await names(daemon)).toEqual(['first', 'second']);
  });

  it('do not hide where the shard has moved bytes in between', async () => {
    const daemon = start();
    const { changes, session } = daemon;
    const written = (ino: number, source: ExtentWrite['source']): Operation => ({
      op: 'write-extents',
      ino: ino as InodeNumber,
      extents: [{ offset: 0, length: 5, source }],
      append: false,
      killPrivileges: false,
    });
    const chunk = (digit: string): ExtentWrite['source'] => {
      const id = digit.repeat(32) as ChunkId;
      return { kind: 'chunk', chunk: id, chunkOffset: 0, chunkLength: 5 };
    };
    const inline = { kind: 'inline', bytes: Buffer.from('bytes') } as const;
    await session.execute(ADDRESS, create('small'), request(2));
    await session.execute(ADDRESS, written(2, inline), request(4));
    await changes.execute(create('other'), request(6));
    await changes.execute(written(3, chunk('1')), request(8)); // so that all chunks are known
    expect(daemon.delegation.isWhole).toBe(true);
    const moved = chunk('2');
    const extents = [{ offset: 0, length: 5, source: moved }];
    const ino = 2 as InodeNumber;
    shard.internal({ op: 'move-inline', ino, contentVersion: 1, extents }, ADDRESS.volume);
    const shown = await changes.view({ view: 'extents', ino, offset: 0, length: 10 });
    expect(shown.extents).toMatchObject([{ source: moved }]);
  });

  it.each([
    ['chunk', false],
    ['inline', true],
  ])('send small writes that fill a file as %s when peers have no space: %s', async (kind, of) => {
    isShort = of;
    const { session, changes } = await holding();
    const ino = 2 as InodeNumber;
    for (let page = 0; page < 20; page++) {
      const source = { kind: 'inline', bytes: Buffer.alloc(32_768, page) } as const;
      const extents = [{ offset: page * 32_768, length: 32_768, source }];
      const none = { append: false, killPrivileges: false };
      await changes.execute({ op: 'write-extents', ino, extents, ...none }, request(4 + 2 * page));
    }
    await changes.sync();
    const shown = await session.view(ADDRESS, { view: 'extents', ino, offset: 0, length: 32_768 });
    expect(shown.extents).toMatchObject([{ length: 32_768, source: { kind } }]);
  });

  it('are sent when what they name is durable', async () => {
    const { changes } = await holding();
    await changes.execute(create('f'), request(4));
    const stored = Promise.withResolvers<void>();
    const asked = Promise.withResolvers<Operation>();
    durable = async (operation) => {
      asked.resolve(operation);
      await stored.promise;
      return operation;
    };
    const synced = changes.sync();
    expect(await asked.promise).toMatchObject({ op: 'batch', steps: [{}] });
    expect(operations()).toHaveLength(2);
    stored.resolve();
    await synced;
    expect(operations().slice(2)).toEqual(['batch']);
  });

  it('that allocate much are sent a GiB at a time, and only a few stay unsent', async () => {
    const { changes, log } = await holding();
    const ino = (await changes.execute(create('large'), request(4))).attributes?.ino as InodeNumber;
    const how = { op: 'fallocate', ino, mode: 'allocate', keepSize: false } as const;
    for (const id of [6, 8, 10, 12, 14])
      await changes.execute({ ...how, offset: 0, length: 2 ** 30 }, request(id));
    expect(log.unsent(ADDRESS.volume).count).toBe(1);
    expect(operations().slice(2)).toEqual(['batch', 'batch', 'batch', 'batch']);
  });

  it('stay unsent only up to their share, when many volumes have some', async () => {
    const { changes, log } = await holding();
    const step = { timeNs: 1n, operation: create('other'), answer: {}, request: 0, nextInode: 9 };
    for (let other = 1; other < 1_024; other++)
      log.append({ ...ADDRESS, volume: (ADDRESS.volume + other) as VolumeNumber }, step);
    for (let id = 4; id < 44; id += 2) await changes.execute(create(`f${id}`), request(id));
    expect(log.unsent(ADDRESS.volume).count).toBe(20 - 16);
  });

  it('stay unsent only up to a smaller share while the other volumes have 8 MiB unsent', () => {
    const { log } = start();
    const write = (volume: number, length: number): void => {
      const source = { kind: 'inline', bytes: new Uint8Array(length) } as const;
      const extents = [{ offset: 0, length, source }];
      const how = { op: 'write-extents', append: false, killPrivileges: false } as const;
      const operation = { ...how, ino: 2 as InodeNumber, extents };
      const step = { timeNs: 1n, operation, answer: {}, request: 0, nextInode: 9 };
      log.append({ ...ADDRESS, volume: volume as VolumeNumber }, step);
    };
    const full = () => [1, 2, 3].filter((volume) => log.isFull(volume as VolumeNumber));
    write(1, 9 * 2 ** 20);
    write(2, 3 * 2 ** 20);
    write(3, 2 * 2 ** 20);
    expect(full()).toEqual([2]);
    write(3, 3 * 2 ** 20);
    expect(full()).toEqual([1, 2, 3]);
  });

  it('stay unsent for a second at most: then programs wait, however slow the shard is', async () => {
    const { changes, log } = await holding();
    await changes.execute(create('old'), request(4));
    const stored = Promise.withResolvers<void>();
    durable = (operation) => stored.promise.then(() => operation);
    void changes.sync();
    nowNs += 900_000_000n;
    await changes.execute(create('young'), request(6));
    nowNs += 200_000_000n;
    const late = changes.execute(create('late'), request(8));
    await vi.advanceTimersByTimeAsync(0);
    expect(log.unsent(ADDRESS.volume).count).toBe(2);
    stored.resolve();
    await late;
    expect(operations().slice(2)).toEqual(['batch']);
    expect(log.unsent(ADDRESS.volume).count).toBe(2);
  });

  it('are sent soon when nobody waits', async () => {
    const daemon = await holding();
    await daemon.changes.execute(create('f'), request(4));
    const sent = Promise.withResolvers<void>();
    applied = async () => sent.resolve();
    vi.advanceTimersByTime(1_000);
    await sent.promise;
    expect(await names(daemon)).toEqual(['first', 'f']);
  });

  it('are sent by the successor of a killed process, which gives the same answers', async () => {
    const { changes } = await holding();
    const { attributes } = await changes.execute(create('f'), request(4));
    const second = start();
    const again = await second.changes.execute(create('f'), request(4));
    expect(again).toEqual({ attributes, created: true });
    await second.changes.sync();
    expect(await names(second)).toEqual(['first', 'f']);
    expect(second.losses).toEqual([]);
  });

  it('take effect once when the process is killed before it hears of it', async () => {
    const { changes } = await holding();
    await changes.execute(create('f'), request(4));
    const isApplied = Promise.withResolvers<void>();
    applied = () => {
      isApplied.resolve();
      return new Promise(() => {});
    };
    void changes.sync();
    await isApplied.promise;
    await changes.execute(create('g'), request(6)); // not part of that batch
    applied = async () => {};
    const second = start();
    await second.changes.sync();
    await second.changes.execute(create('h'), request(8));
    expect(await names(second)).toEqual(['first', 'f', 'g', 'h']);
    expect(second.losses).toEqual([]);
  });

  it('are told to the shard before others get the volume, and one by one from then on', async () => {
    const daemon = await holding();
    await daemon.changes.execute(create('f'), request(4));
    await daemon.changes.transitions.endWhole();
    expect(await names(daemon)).toEqual(['first', 'f']);
    await daemon.changes.execute(create('g'), request(6));
    expect(operations().slice(2)).toEqual(['batch', 'create']);
  });

  it('are sent before anybody is told while there is no space to write them down', async () => {
    const daemon = await holding((...[, bytes]) => {
      if (isFull) throw new RangeError('no space');
      return bytes.byteLength;
    });
    await daemon.changes.execute(create('f'), request(4));
    isFull = true;
    await daemon.changes.execute(create('g'), request(6));
    expect(await names(daemon)).toEqual(['first', 'f', 'g']);
    for (const id of [4, 6]) daemon.log.answered(id);
    isFull = false;
    await daemon.changes.execute(create('h'), request(8));
    expect(await names(daemon)).toEqual(['first', 'f', 'g']);
  });

  it('are sent to the shard before others read, and the delegation stays', async () => {
    const daemon = await holding();
    await daemon.changes.execute(create('f'), request(4));
    await Promise.all([
      daemon.changes.transitions.downgrade(),
      daemon.changes.transitions.downgrade(),
    ]);
    expect(operations().slice(2)).toEqual(['batch', 'downgrade-delegation']);
    expect(daemon.delegation.local).toBeUndefined();
  });

  it('are lost with the session, and whoever waits for them is told', async () => {
    const daemon = await holding();
    const { changes, session } = daemon;
    await changes.execute(create('f'), request(4));
    shard.expire(session.idWith(SHARD));
    await expect(changes.sync()).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    await changes.sync();
    expect(() => changes.tellLoss(3 as InodeNumber)).toThrow('lost');
    changes.tellLoss(3 as InodeNumber);
    await changes.execute(create('g'), request(6));
    expect(await names(daemon)).toEqual(['first', 'g']);
  });

  it('leave no lock behind when its release is lost', async () => {
    const { changes, session } = await holding();
    const lock = { family: 'flock', type: 'write', start: 0, end: 1, owner: '1', pid: 1 } as const;
    const set = (id: number, how: object) =>
      changes.execute({ op: 'set-lock', ino: ROOT_INODE, lock: { ...lock, ...how } }, request(id));
    await set(4, {});
    await changes.sync();
    await set(6, { type: 'unlock' });
    shard.internal({ op: 'return-delegation', of: session.idWith(SHARD) }, ADDRESS.volume);
    await expect(changes.sync()).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    await set(8, { owner: '2' });
  });

  it('make all open files stale when the shard does not agree', async () => {
    const daemon = await holding();
    const { changes, session, losses } = daemon;
    await changes.execute(create('f'), request(4));
    const of = session.idWith(SHARD);
    shard.internal({ op: 'return-delegation', of }, ADDRESS.volume);
    await expect(changes.sync()).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect(losses).toEqual(['lost']);
    expect(await names(daemon)).toEqual(['first']);
  });

  it('that must all be sent first keep nobody waiting through a long outage', async () => {
    const daemon = await holding();
    const { changes } = daemon;
    await changes.execute(create('f'), request(4));
    const clock = vi.spyOn(performance, 'now');
    const sending = Promise.withResolvers<void>();
    durable = async () => {
      sending.resolve();
      await new Promise(setImmediate);
      clock.mockReturnValue(performance.now() + 30_000);
      throw new HoldfastError('NO_QUORUM');
    };
    const recalled = changes.transitions.endWhole();
    await sending.promise;
    const calls = [
      changes.view({ view: 'attributes', ino: ROOT_INODE }),
      changes.execute(create('g'), request(6)),
    ];
    const refused = { reason: { code: 'NO_QUORUM' } };
    expect(await Promise.allSettled(calls)).toMatchObject([refused, refused]);
    clock.mockRestore();
    durable = async (operation) => operation;
    await vi.advanceTimersByTimeAsync(1_000);
    await recalled;
    expect(await names(daemon)).toEqual(['first', 'f']);
  });

  /** Makes the directories 2 and 3, and has another session do something then. */
  async function besideOther({ session }: Daemon, theirs: Operation): Promise<SessionId> {
    for (const id of [2, 4]) {
      const operation = { ...create(`d${id}`), kind: 'directory' } as Operation;
      await session.execute(ADDRESS, operation, request(id));
    }
    const other = '2'.repeat(16) as SessionId;
    const ofOther = { v: 1, session: other, answeredBelow: 0, timeNs: 1n };
    for (const [at, operation] of [{ op: 'open-session', host: 'other' }, theirs].entries()) {
      const command = { ...ofOther, sequence: at + 1, volume: at, operation };
      await shard.callLeader(SHARD, 'meta.execute', { command });
    }
    return other;
  }

  it('are not lost when the share of the quota is renewed while one is on its way to the shard', async () => {
    shard.internal({ op: 'set-quota', quotaBytes: 0, quotaInodes: 20 }, ADDRESS.volume);
    const daemon = start();
    const { changes, losses } = daemon;
    const around = 3 as InodeNumber;
    shard.offer = [2 as InodeNumber];
    const other = await besideOther(daemon, {
      op: 'acquire-delegation',
      mode: 'write',
      directories: [around],
    });
    const inside = (name: string) => ({ ...create(name), parent: 2 }) as Operation;
    for (const id of [6, 8]) await changes.execute(inside(`f${id}`), request(id));
    expect([...daemon.delegation.directories]).toEqual([2]);
    shard.expire(other);

    const [sent, arrival] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    shard.before = async ({ operation }) => {
      if (operation.op !== 'create') return;
      sent.resolve();
      await arrival.promise;
    };
    const late = changes.execute({ ...create('late'), parent: 3 } as Operation, request(20));
    await sent.promise;
    for (const id of [22, 24, 26]) await changes.execute(inside(`f${id}`), request(id));
    expect(operations().at(-1)).toBe('acquire-delegation');
    arrival.resolve();
    await late;
    await changes.sync();
    expect(losses).toEqual([]);
  });

  it('that met an outage are sent again, and keep others waiting', async () => {
    const daemon = await holding();
    const { changes } = daemon;
    await changes.execute(create('f'), request(4));
    const { callLeader } = shard;
    shard.callLeader = async () => {
      throw new HoldfastError('NO_QUORUM');
    };
    await expect(changes.sync()).rejects.toMatchObject({ code: 'NO_QUORUM' });
    await expect(changes.execute(create('g'), request(6))).rejects.toMatchObject({
      code: 'NO_QUORUM',
    });
    shard.callLeader = callLeader;
    await changes.execute(create('h'), request(8));
    await changes.sync();
    expect(await names(daemon)).toEqual(['first', 'f', 'h']);
  });
});
