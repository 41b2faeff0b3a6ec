import { check, freedChunks } from '@holdfast/metadata';
import type { ChunkId, InodeNumber, VolumeNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { INLINE_LIMITS, type InlineLimits } from './limits.ts';
import { sparseChunks } from './sparse-chunks.ts';
import { InlineWorld } from './testing/world.ts';

const EAGER = { wastedBytesMin: 1, repackMs: 0, restMsPerRecord: 0, lookPauseMs: 0 };

let world: InlineWorld;
beforeEach(() => {
  world = new InlineWorld(EAGER);
});
afterEach(async () => {
  await world.mover.stop();
  const wrong = await check(world.state);
  if (wrong.length > 0) throw new Error(wrong.join('; '));
});

/** A file of 20 bytes, of whose first chunk only the last ones are still used. */
function overwritten(name: string, usedBytes: number): { ino: InodeNumber; chunk: ChunkId } {
  const ino = world.file(name);
  const chunk = world.writeChunk(ino, 0, Buffer.from('abcdefghijklmnopqrst'));
  world.writeChunk(ino, 0, Buffer.alloc(20 - usedBytes, '-'));
  return { ino, chunk };
}

async function untilFreed(chunk: ChunkId): Promise<void> {
  world.mover.start();
  await world.until(async () =>
    (await freedChunks(world.state, 0, 10)).some((one) => one.chunk === chunk),
  );
  await world.mover.stop();
}

async function untilMoves(count: number): Promise<void> {
  world.mover.start();
  await expect.poll(() => world.moves.length, { timeout: 4000 }).toBe(count);
  await world.mover.stop();
}

describe('the repacker', () => {
  it('copies only what is used of sparse chunks, and so frees them', async () => {
    const [a, b] = [overwritten('a', 2), overwritten('b', 3)];
    await untilFreed(b.chunk);
    expect(Buffer.from([...world.chunks.values()].at(-1) ?? []).toString()).toBe('strst');
    for (const { chunk } of [a, b]) world.chunks.delete(chunk);
    expect((await world.read(a.ino)).text).toBe('------------------st');
    expect((await world.read(b.ino)).text).toBe('-----------------rst');
  });

  it('leaves what is written meanwhile', async () => {
    const { ino, chunk } = overwritten('a', 3);
    world.onWritten = () => void world.writeChunk(ino, 18, Buffer.from('!'));
    await untilFreed(chunk);
    expect((await world.read(ino)).text).toBe('-----------------r!t');
  });

  it('goes on when snapshots are taken meanwhile', async () => {
    world = new InlineWorld({ ...EAGER, filesPerChunk: 1 });
    const files = ['a', 'b', 'c'].map((name) => overwritten(name, 2));
    world.onWritten = () => void world.do({ op: 'create-snapshot', name: `s${world.chunks.size}` });
    await untilFreed(files[2]!.chunk);
    // Those that a snapshot has come before would be kept by it.
    expect(await freedChunks(world.state, 0, 10)).toHaveLength(3);
  });

  it('stops at a rollback', async () => {
    world = new InlineWorld({ ...EAGER, referencesPerChunk: 2 });
    world.do({ op: 'create-snapshot', name: 's' });
    const [first] = ['a', 'b', 'c'].map((name) => overwritten(name, 1));
    let later: InodeNumber | undefined;
    world.onWritten = () => {
      world.onWritten = () => {};
      world.do({ op: 'rollback-volume', snapshot: 's', keep: 'kept' });
      world.do({ op: 'acknowledge-rollback' });
      later = overwritten('later', 2).ino;
    };
    await untilMoves(3);
    expect(world.moves).toMatchObject([{ ino: first?.ino }, { op: 'repack' }, { ino: later }]);
    expect(world.deleted).toHaveLength(1);
  });

  it('changes only a few regions at once when they show many chunks', async () => {
    world = new InlineWorld({ ...EAGER, referencesPerChunk: 4 });
    const ino = world.file('a');
    for (let region = 0; region < 5; region++)
      for (const length of [20, 19]) world.writeChunk(ino, region * 2 ** 20, Buffer.alloc(length));
    await untilMoves(3);
    expect(world.moves.map((move) => 'extents' in move && move.extents.length)).toEqual([2, 2, 1]);
  });

  it('tells why a round has failed, and does its work in a later one', async () => {
    const outage = new Error('no peer has room');
    world.onWritten = () => {
      if (world.errors.length === 0) throw outage;
    };
    await untilFreed(overwritten('a', 2).chunk);
    expect(world.errors).toEqual([outage]);
  });

  it('goes on behind a chunk that cannot be read', async () => {
    world.chunks.delete(overwritten('a', 2).chunk);
    await untilFreed(overwritten('b', 2).chunk);
    expect(world.moves).toHaveLength(1);
  });
});

describe('chunks that are worth repacking', () => {
  async function chosen(changed: Partial<InlineLimits> = {}): Promise<ChunkId[]> {
    const limits = { ...INLINE_LIMITS, ...EAGER, ...changed };
    async function* slowly<T>(records: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T> {
      yield* records;
    }
    const search = { state: world.state, tree: 1 as VolumeNumber, second: 100 };
    return [...(await sparseChunks({ ...search, limits, slowly }))];
  }

  it('are those of which less than a third is used, the emptiest first', async () => {
    const chunks = [7, 6, 1, 0].map((used) => overwritten(`${used}`, used).chunk);
    expect(await chosen()).toEqual([chunks[2], chunks[1]]);
    expect(await chosen({ repackedBytesMax: 1 })).toEqual([chunks[2]]);
  });

  it('are those of which less than half is used, while the volume wastes much', async () => {
    const ino = world.file('a');
    const chunk = world.writeChunk(ino, 0, Buffer.alloc(20));
    world.writeChunk(ino, 0, Buffer.alloc(12));
    expect(await chosen()).toEqual([]);
    world.writeChunk(ino, 0, Buffer.alloc(6));
    expect(await chosen()).toEqual([chunk]);
  });

  it('are none while they are young, or waste little', async () => {
    overwritten('a', 2);
    expect(await chosen({ youngSeconds: 101 })).toEqual([]);
    expect(await chosen({ wastedBytesMin: 19 })).toEqual([]);
  });

  it('are not those that a snapshot shows', async () => {
    overwritten('unchanged', 2);
    const { ino } = overwritten('changed', 2);
    world.do({ op: 'create-snapshot', name: 's' });
    world.writeChunk(ino, 0, Buffer.from('!'));
    const { chunk } = overwritten('later', 2);
    expect(await chosen()).toEqual([chunk]);
  });
});
