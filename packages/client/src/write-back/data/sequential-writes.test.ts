/** With the real change log, dirty chunks and state machine. Only the peers that store chunks are made up. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type ChunkId,
  type InodeNumber,
  makeChunkId,
  type Operation,
  type PartitionId,
  ROOT_INODE,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Delegation } from '../../delegation/delegation.ts';
import { bytesBetween, type ChunkSource } from '../../file-system/extent-bytes.ts';
import { FileJournal } from '../../session/request-journal.ts';
import { Session } from '../../session/session.ts';
import { ADDRESS, create, request, SessionShard } from '../../session/test-shard.ts';
import { ChangeLog } from '../journal/change-log.ts';
import { recoverChanges } from '../journal/recovery.ts';
import { VolumeChanges } from '../volume-changes.ts';
import { DirtyChunks } from './dirty-chunks.ts';

const KIB = 1024;
const MIB = 2 ** 20;
const FILE = 2 as InodeNumber;
const NOISE = Buffer.alloc(4 * MIB);
for (let at = 0; at < NOISE.length; at += 4) NOISE.writeUInt32LE(at, at);

/** A mount daemon, as far as it writes. */
interface Daemon {
  readonly session: Session;
  readonly log: ChangeLog;
  readonly contents: DirtyChunks;
  readonly changes: VolumeChanges;
  readonly damage: string | undefined;
}

let shard: SessionShard;
let directory: string;
let stored: Map<ChunkId, Buffer>;
let hasAmpleSpace: boolean;
let numbers: number;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  shard = new SessionShard();
  directory = mkdtempSync(join(tmpdir(), 'holdfast-sequential-'));
  stored = new Map();
  hasAmpleSpace = true;
  numbers = 0;
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(directory, { recursive: true });
});

const newChunk = (): ChunkId => makeChunkId(0 as PartitionId, 'a'.repeat(12), ++numbers, 1);

const peers: ChunkSource = {
  read: async (chunk, chunkLength, offset, length) => {
    expect(stored.get(chunk)?.length).toBe(chunkLength);
    return [(stored.get(chunk) as Buffer).subarray(offset, offset + length)];
  },
  ahead: () => {},
};

/** Begins, or goes on with what a killed one left. */
function start(): Daemon {
  const session = new Session({
    cluster: shard,
    journal: new FileJournal(directory),
    host: 'h',
    onNotice: () => {},
    volumesOf: async () => [ADDRESS.volume],
    onEnded: async () => changes.lost(),
    onRolledBack: async () => {},
    nowNs: () => 1n,
  });
  const log = new ChangeLog(directory);
  const contents = new DirtyChunks({
    directory: join(directory, 'dirty'),
    source: peers,
    isWriteBack: () => true,
    policyOf: async () => ({ replicas: 3, minReplicas: 2 }),
    notes: log.chunkNotes,
    writer: {
      newChunk,
      hasAmpleSpace: () => hasAmpleSpace,
      isShort: false,
      fenced: () => {},
      write: () => Promise.reject(new RangeError('not used')),
      store: async (bytes, _policy, options) => {
        const chunk = options?.chunk ?? newChunk();
        stored.set(chunk, Buffer.from(bytes));
        options?.onTaken?.();
        return chunk;
      },
    },
  });
  const damage = recoverChanges(session, log, contents);
  const delegation = new Delegation({ address: ADDRESS, session });
  vi.spyOn(delegation, 'validMs').mockReturnValue(1);
  const changes: VolumeChanges = new VolumeChanges({
    address: ADDRESS,
    session,
    log,
    contents,
    delegation,
    onLost: (reason) => expect.fail(String(reason)),
    nowNs: () => 1n,
  });
  return { session, log, contents, changes, damage };
}

/** A client with the write delegation of the volume, in which there is an empty file. */
async function holding(): Promise<Daemon> {
  const daemon = start();
  await change(daemon, create('file'));
  await daemon.changes.view({ view: 'attributes', ino: ROOT_INODE });
  return daemon;
}

async function change({ changes, session }: Daemon, operation: Operation): Promise<void> {
  const context = request(2 * ++numbers);
  await changes.execute(operation, context).finally(() => session.answered(context.requestId));
}

/** Writes bytes [from, to) of the noise to the same place of the file, 32 KiB at a time unless it is said. */
async function write(
  daemon: Daemon,
  from: number,
  to: number,
  { length = 32 * KIB, append = false, isJoined = true } = {},
): Promise<void> {
  for (let at = from; at < to; at += length) {
    const source = { kind: 'inline', bytes: NOISE.subarray(at, at + length) } as const;
    const extents = [{ offset: append ? 0 : at, length, source }];
    await change(daemon, {
      op: 'write-extents',
      ino: FILE,
      extents,
      append,
      // Writes that differ in this stay steps of their own.
      killPrivileges: !isJoined && (at / length) % 2 === 0,
    });
  }
}

/** Checks the file as the daemon shows it, and then as another host would find it. */
async function expectNoise({ changes, contents, session }: Daemon, size: number): Promise<void> {
  const view = { view: 'extents', ino: FILE, offset: 0, length: NOISE.length } as const;
  const here = await changes.view(view);
  const pieces = await bytesBetween(contents, here.extents, 0, here.attributes.size);
  expect(Buffer.concat(pieces).equals(NOISE.subarray(0, size))).toBe(true);
  await changes.sync();
  const there = await session.view(ADDRESS, view);
  const kept = await bytesBetween(peers, there.extents, 0, there.attributes.size);
  expect(Buffer.concat(kept).equals(NOISE.subarray(0, size))).toBe(true);
  expect(contents.dirtyBytes).toBe(0);
  expect(readdirSync(join(directory, 'dirty')).filter((name) => !name.startsWith('spare'))).toEqual(
    [],
  );
}

const storedKiB = (): number[] => [...stored.values()].map(({ length }) => length / KIB);

describe('writes that follow each other', () => {
  it.each([false, true])(
    'fill chunks, which leave before any batch (append: %s)',
    async (append) => {
      const daemon = await holding();
      await write(daemon, 0, 3 * MIB + 64 * KIB, { append });
      expect(storedKiB()).toEqual([512, 1024, 1024]);
      expect(daemon.log.unsentBytes).toBeLessThan(600 * KIB);
      await expectNoise(daemon, 3 * MIB + 64 * KIB);
    },
  );

  it('begin the next chunk when one does not fit', async () => {
    const daemon = await holding();
    await write(daemon, 0, 90 * 30_000, { length: 30_000 });
    await expectNoise(daemon, 90 * 30_000);
  });

  it('are stored by the successor of a killed daemon, and no byte more', async () => {
    const killed = await holding();
    // The last chunk lies in a file that a longer one had before.
    await write(killed, 0, 2 * MIB + 96 * KIB);
    vi.clearAllTimers();
    await expectNoise(start(), 2 * MIB + 96 * KIB);
    expect(storedKiB()).toContain(96);
  });

  it('are stored with the length that the log says, when the daemon is killed in the write that fills a chunk', async () => {
    const killed = await holding();
    await write(killed, 0, MIB - 32 * KIB);
    vi.spyOn(killed.log, 'append').mockImplementation(() => {
      throw new RangeError('killed');
    });
    await expect(write(killed, MIB - 32 * KIB, MIB)).rejects.toThrow('killed');
    vi.clearAllTimers();
    await expectNoise(start(), MIB - 32 * KIB);
  });

  it.each([
    ['a flipped bit', (bytes: Buffer) => bytes.with(-1, (bytes.at(-1) as number) ^ 1)],
    ['lost its end', (bytes: Buffer) => bytes.subarray(0, 1_000)],
  ])('are not sent by a successor when their chunk has %s', async (_, damaged) => {
    const killed = await holding();
    await write(killed, 0, 608 * KIB);
    vi.clearAllTimers();
    const path = join(directory, 'dirty', String(readdirSync(join(directory, 'dirty'))[0]));
    writeFileSync(path, damaged(readFileSync(path)));

    const { damage, changes, session } = start();
    expect(damage).toBe(path);
    await expect(changes.sync()).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect(() => changes.tellLoss(FILE)).toThrow(
      expect.objectContaining({ code: 'SESSION_EXPIRED' }),
    );
    const view = { view: 'attributes', ino: FILE } as const;
    expect(await session.view(ADDRESS, view)).toMatchObject({ attributes: { size: 0 } });
    expect(session.idWith(ADDRESS.shard)).not.toBe(killed.session.idWith(ADDRESS.shard));
    expect(start().damage).toBeUndefined();
    expect(readdirSync(join(directory, 'dirty'))).toEqual([]);
  });

  it('go to another chunk after any other change, which may have freed the first', async () => {
    const daemon = await holding();
    await write(daemon, 0, 640 * KIB);
    await change(daemon, { op: 'set-attributes', ino: FILE, size: 512 * KIB });
    expect(storedKiB()).toEqual([128]);
    await write(daemon, 512 * KIB, 2 * MIB);
    await expectNoise(daemon, 2 * MIB);
  });

  it('go to another chunk after a batch has named the first', async () => {
    const daemon = await holding();
    await write(daemon, 0, 640 * KIB);
    await daemon.changes.sync();
    await write(daemon, 640 * KIB, MIB);
    expect(storedKiB()).toEqual([128, 512, 384]);
    await expectNoise(daemon, MIB);
  });

  it.each([700, 950])(
    'to one chunk travel in one batch, also when it begins at step %i',
    async (count) => {
      const daemon = await holding();
      for (let step = 128; step < count; step++) await change(daemon, create(`f${step}`));
      await write(daemon, 0, 2 * MIB, { length: 4 * KIB, isJoined: false });
      await expectNoise(daemon, 2 * MIB);
    },
  );

  it('are refused beyond the quota, and those before stay', async () => {
    shard.internal({ op: 'set-quota', quotaBytes: 608 * KIB, quotaInodes: 0 }, ADDRESS.volume);
    const daemon = await holding();
    await expect(write(daemon, 0, MIB)).rejects.toMatchObject({ code: 'EDQUOT' });
    await expectNoise(daemon, 608 * KIB);
  });

  it('get no chunk when the peers have little space', async () => {
    const daemon = await holding();
    await write(daemon, 0, 640 * KIB);
    hasAmpleSpace = false;
    await write(daemon, 640 * KIB, 2 * MIB);
    expect(storedKiB()).toEqual([128]);
    await expectNoise(daemon, 2 * MIB);
  });

  it('get no chunk when they come so slowly that each has a batch of its own', async () => {
    const daemon = await holding();
    for (let at = 0; at < MIB; at += 32 * KIB) {
      await write(daemon, at, at + 32 * KIB);
      await daemon.changes.sync();
    }
    expect(storedKiB()).toEqual([]);
  });

  it('begin a new run after fsync, so that the next ones can go to intent logs', async () => {
    const daemon = await holding();
    await write(daemon, 0, 640 * KIB);
    await daemon.changes.makeDurable();
    await write(daemon, 640 * KIB, 672 * KIB);
    expect(daemon.contents.dirtyBytes).toBe(0);
  });

  it('keep no space when the write that began a chunk is refused', async () => {
    const daemon = await holding();
    await write(daemon, 0, 512 * KIB);
    await daemon.changes.sync();
    vi.spyOn(daemon.session, 'refuseStale').mockImplementation(() => {
      throw new RangeError('void');
    });
    const source = { kind: 'inline', bytes: NOISE.subarray(0, 4 * KIB) } as const;
    const extents = [{ offset: 0, length: 4 * KIB, source }];
    const operation = {
      op: 'write-extents',
      ino: FILE,
      extents,
      append: true,
      killPrivileges: false,
    } as const;
    await expect(daemon.changes.execute(operation, request(2), { generation: 0 })).rejects.toThrow(
      'void',
    );
    expect(daemon.contents.dirtyBytes).toBe(MIB);
    vi.advanceTimersByTime(1_000);
    expect(daemon.contents.dirtyBytes).toBe(0);
  });
});
