import type { FreezeBytes, FrozenBytes, NodeReference } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { OpenInodes } from '../inodes/open-inode.ts';
import { FREEZING_MAX } from './delegated-pages.ts';
import { MappedPages, TWINS_BYTES_MAX, UNPROTECTED_MS_MAX } from './mapped-pages.ts';

const NODE = { volume: 1, ino: 2 } as NodeReference;
const OTHER = { volume: 1, ino: 3 } as NodeReference;

/** Pages of a volume that is cached or not, and a kernel that can be made to fail. */
function bench(isWritten = true) {
  const inodes = new OpenInodes();
  for (let ino = 1; ino <= FREEZING_MAX; ino++)
    inodes.ensure({ ...NODE, ino } as NodeReference).opened({ write: isWritten });
  const world = { isCached: false, isBroken: false };
  const dropped: number[] = [];
  const failures: unknown[] = [];
  const pages = new MappedPages({
    inodes,
    isCached: () => world.isCached,
    drop: async ({ ino }) => {
      if (world.isBroken) throw new Error('broken');
      dropped.push(ino);
    },
    readFrozen: () => expect.unreachable(),
    onFailure: (_event, error) => failures.push(error),
  });
  return { world, dropped, failures, inodes, pages };
}

describe('pages of mapped files', () => {
  beforeEach(() => {
    vi.useFakeTimers();
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  it('are dropped after a while when nobody would tell of a change', async () => {
    const { pages, dropped } = bench();
    const bytes = [Buffer.from('bytes')];
    expect(await pages.pageIn(NODE, 0, async () => bytes)).toBe(bytes);
    await vi.advanceTimersByTimeAsync(UNPROTECTED_MS_MAX - 1);
    expect(dropped).toEqual([]);
    // A program that goes on reading does not make the first pages stay.
    await pages.pageIn(NODE, 0, async () => []);
    await vi.advanceTimersByTimeAsync(1);
    expect(dropped).toEqual([NODE.ino]);
    await vi.advanceTimersByTimeAsync(10 * UNPROTECTED_MS_MAX);
    expect(dropped).toEqual([NODE.ino]);
  });

  it('are dropped by the first lock under a write delegation, and by each lock without one', async () => {
    const { pages, dropped } = bench();
    const drops: number[] = [];
    for (const delegationEpoch of [1, 1, 2, 2, undefined, undefined, 2]) {
      await pages.pageIn(NODE, 0, async () => []);
      await pages.locked(NODE, delegationEpoch);
      drops.push(dropped.splice(0).length);
    }
    expect(drops).toEqual([1, 0, 1, 0, 1, 1, 1]);
  });

  it('are frozen for many files at a time, within one bound for all', async () => {
    const { pages, world } = bench();
    world.isCached = true;
    for (let ino = 1; ino <= FREEZING_MAX; ino++) {
      for (const offset of [0, 2 ** 20])
        await pages.pageIn({ ...NODE, ino } as NodeReference, offset, async () => [
          Buffer.alloc(1),
        ]);
    }
    const answer = Promise.withResolvers<FrozenBytes>();
    const freeze = vi.fn<FreezeBytes>(() => answer.promise);
    const frozen = pages.overdue({ what: 'overdue', volume: NODE.volume, freeze });
    await vi.advanceTimersByTimeAsync(0);
    expect(freeze).toHaveBeenCalledTimes(FREEZING_MAX);
    answer.resolve({ size: 0, extents: [] });
    await frozen;
    expect(freeze).toHaveBeenCalledTimes(2 * FREEZING_MAX);
  });

  it('stay under a delegation that was held from before the read until after it', async () => {
    const { pages, world, dropped } = bench();
    world.isCached = true;
    await pages.pageIn(NODE, 0, async () => []);
    await pages.refresh(NODE);
    expect(dropped).toEqual([]);
    await pages.pageIn(NODE, 0, async () => {
      world.isCached = false;
      return [];
    });
    await pages.refresh(NODE);
    expect(dropped).toEqual([NODE.ino]);
    await pages.pageIn(NODE, 0, async () => {
      world.isCached = true;
      return [];
    });
    await pages.refresh(NODE);
    expect(dropped).toEqual([NODE.ino, NODE.ino]);
  });

  it('are dropped at once, and once, for who locks the file, and no others', async () => {
    const { pages, dropped } = bench();
    await pages.pageIn(NODE, 0, async () => []);
    await pages.refresh(OTHER);
    expect(dropped).toEqual([]);
    await pages.refresh(NODE);
    await pages.refresh(NODE);
    await vi.advanceTimersByTimeAsync(UNPROTECTED_MS_MAX);
    expect(dropped).toEqual([NODE.ino]);
  });

  it('are tried again when the kernel could not be told', async () => {
    const { pages, world, dropped, failures } = bench();
    world.isBroken = true;
    pages.suspect(NODE);
    await expect(pages.refresh(NODE)).rejects.toThrow('broken');
    await vi.advanceTimersByTimeAsync(UNPROTECTED_MS_MAX);
    expect(failures).toHaveLength(1);
    world.isBroken = false;
    await vi.advanceTimersByTimeAsync(UNPROTECTED_MS_MAX);
    expect(dropped).toEqual([NODE.ino]);
  });

  it('are dropped in part for who wrote there, of files that have any and are open', async () => {
    const { inodes, pages, world, dropped } = bench();
    world.isCached = true;
    const range = { start: 0, end: 1 };
    await pages.drop(NODE, range);
    expect(dropped).toEqual([]);
    await pages.pageIn(NODE, 0, async () => []);
    await pages.drop(NODE, range);
    expect(dropped).toEqual([NODE.ino]);
    inodes.drop(inodes.ensure(NODE));
    await pages.drop(NODE, range);
    expect(dropped).toEqual([NODE.ino]);
  });

  it.each([
    [true, [OTHER.ino]],
    [false, []],
  ])(
    'go early when all copies take too much memory; open for writing: %s',
    async (isWritten, early) => {
      const { pages, dropped } = bench(isWritten);
      const half = async () => [Buffer.alloc(TWINS_BYTES_MAX / 2 + 1)];
      await pages.pageIn(NODE, 0, half);
      await pages.pageIn(OTHER, 0, half);
      expect(dropped).toEqual(early);
      await vi.advanceTimersByTimeAsync(UNPROTECTED_MS_MAX);
      expect(dropped).toHaveLength(2);
    },
  );

  it('are left to the next daemon at the end', async () => {
    const { pages, dropped } = bench();
    pages.suspect(NODE);
    pages.close();
    await vi.advanceTimersByTimeAsync(UNPROTECTED_MS_MAX);
    expect(dropped).toEqual([]);
  });
});
