import {
  type InodeNumber,
  LIMITS,
  type NodeReference,
  type VolumeNumber,
} from '@holdfast/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { FilesInUse, FOUND_MS, RELEASES_MAX, WITHOUT_PRUNE } from './files-in-use.ts';
import { GATHER_MS } from './gathered-orphans.ts';

const V = 7 as VolumeNumber;
const F: NodeReference = { volume: V, ino: 5 as InodeNumber };
/** A request of the kernel, which tells when it has forgotten the answer. */
const KERNEL = { requestId: 2 };
const G: NodeReference = { volume: V, ino: 6 as InodeNumber };

function bench() {
  const released: InodeNumber[] = [];
  const pruned: InodeNumber[] = [];
  const clock = { ms: 0 };
  const files = new FilesInUse({
    release: async (_, inos) => void released.push(...inos),
    prune: (nodes) => void pruned.push(...nodes.map(({ ino }) => ino)),
    nowMs: () => clock.ms,
  });
  const find = (node: NodeReference) => files.finding(KERNEL, async () => ({ node }));
  return { released, pruned, clock, files, find };
}

describe('a file that lost its last name', () => {
  it('is released at once when nobody here has to do with it', () => {
    const { files, released } = bench();
    files.orphaned(V, [F.ino, G.ino]);
    expect(released).toEqual([F.ino, G.ino]);
  });

  it.each([
    { isOwn: false, before: [F.ino], after: [F.ino, G.ino] },
    { isOwn: true, before: [], after: [] },
  ])('is pruned once it is closed, if another host removed it: $isOwn', async (expected) => {
    const { files, released, pruned, find } = bench();
    await Promise.all([F, G].map(find));
    files.opened(G);
    files.orphaned(V, [F.ino, G.ino], { isOwn: expected.isOwn });
    expect(pruned).toEqual(expected.before);
    await files.closed(G);
    expect([pruned, released]).toEqual([expected.after, []]);
  });

  it('is not pruned while a lookup may still lead to it', async () => {
    const { files, pruned, find } = bench();
    await find(F);
    const lookup = find(F);
    files.orphaned(V, [F.ino]);
    expect(pruned).toEqual([]);
    await lookup;
    expect(pruned).toEqual([F.ino]);
  });

  it('is released at once when it was found long ago, and nothing since', async () => {
    const { files, released, find, clock } = bench();
    await find(F);
    clock.ms += 2 * FOUND_MS;
    files.orphaned(V, [F.ino]);
    expect(released).toEqual([F.ino]);
  });

  it('stays until its last close', async () => {
    const { files, released } = bench();
    files.opened(F);
    files.opened(F);
    files.orphaned(V, [F.ino]);
    await files.closed(F);
    expect(released).toEqual([]);
    await files.closed(F);
    expect(released).toEqual([F.ino]);
  });

  it('stays while it is an open directory, which keeps nobody from leaving the volume', async () => {
    const { files, released } = bench();
    files.opened(F, { isDirectory: true });
    files.orphaned(V, [F.ino]);
    expect([released, [...files.openIn(V)]]).toEqual([[], []]);
    await files.closed(F);
    expect(released).toEqual([F.ino]);
  });

  it('can be opened by whoever has just found it', async () => {
    const { files, released, find } = bench();
    await find(F);
    files.orphaned(V, [F.ino]);
    expect(released).toEqual([]);
    files.opened(F);
    files.forgotten(F, 1);
    expect(released).toEqual([]);
    await files.closed(F);
    expect(released).toEqual([F.ino]);
  });

  it('does not stay for a program that never tells', async () => {
    const { files, released } = bench();
    await files.finding({ requestId: 0 }, async () => ({ node: F }));
    files.orphaned(V, [F.ino]);
    expect(released).toEqual([F.ino]);
  });

  it('stays until all who found it have forgotten it', async () => {
    const { files, released, find } = bench();
    await find(F);
    await find(F);
    files.orphaned(V, [F.ino]);
    files.forgotten(F, 1);
    expect(released).toEqual([]);
    files.forgotten(F, 1);
    expect(released).toEqual([F.ino]);
  });

  it('stays while a lookup that began before may still lead to it', async () => {
    const { files, released } = bench();
    const answer = Promise.withResolvers<{ node: NodeReference }>();
    const lookup = files.finding(KERNEL, () => answer.promise);
    files.orphaned(V, [F.ino, G.ino]);
    expect(released).toEqual([]);
    answer.resolve({ node: F });
    await lookup;
    expect(released).toEqual([G.ino]);
  });

  it('does not wait for a lookup that began after', async () => {
    const { files, released } = bench();
    const before = Promise.withResolvers<{ node: NodeReference }>();
    const lookup = files.finding(KERNEL, () => before.promise);
    files.orphaned(V, [F.ino]);
    void files.finding(KERNEL, () => new Promise<{ node: NodeReference }>(() => {}));
    before.resolve({ node: G });
    await lookup;
    expect(released).toEqual([F.ino]);
  });

  it('is released after a while when nobody tells that it was forgotten', async () => {
    vi.useFakeTimers();
    try {
      const { files, released, find, clock } = bench();
      await find(F);
      files.orphaned(V, [F.ino]);
      for (let turn = 0; turn < 2; turn += 1) {
        expect(released).toEqual([]);
        clock.ms += FOUND_MS;
        vi.advanceTimersByTime(FOUND_MS);
      }
      expect(released).toEqual([F.ino]);
    } finally {
      vi.useRealTimers();
    }
  });

  it('is of no concern after a rollback, which ended it', async () => {
    const { files, released } = bench();
    files.opened(F);
    files.orphaned(V, [F.ino]);
    files.forgetOrphans(V);
    await files.closed(F);
    expect(released).toEqual([]);
  });
});

describe('a removed file of which the kernel has the inode', () => {
  /** A kernel that uses some inodes, as for a bind mount, and merely caches others. */
  function kernelWith(has: { used?: InodeNumber[]; cached?: InodeNumber[]; canPrune: boolean }) {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { files, released, clock } = bench();
    const used = new Set(has.used);
    const inodes = new Set([...used, ...(has.cached ?? [])]);
    const forget = (node: NodeReference): void => {
      if (inodes.delete(node.ino)) files.forgotten(node, 1);
    };
    const prune = (nodes: readonly NodeReference[]): void => {
      for (const node of nodes) if (!used.has(node.ino)) queueMicrotask(() => forget(node));
    };
    files.keepReferenced({ has: ({ ino }) => inodes.has(ino), ...(has.canPrune && { prune }) });
    const turns = async (count: number): Promise<void> => {
      for (let turn = 0; turn < count; turn += 1) {
        clock.ms += FOUND_MS;
        await vi.advanceTimersByTimeAsync(FOUND_MS);
      }
    };
    return { files, released, used, forget, turns };
  }

  it.each([
    { isOwn: true, canPrune: true },
    { isOwn: true, canPrune: false },
    { isOwn: false, canPrune: true },
  ])('stays until it is forgotten, also when it is announced again: %o', async (how) => {
    const { files, released, forget, turns } = kernelWith({ used: [F.ino], ...how });
    files.orphaned(V, [F.ino], how);
    await turns(3);
    files.orphaned(V, [F.ino]);
    await turns(3);
    expect(released).toEqual([]);
    forget(F);
    expect(released).toEqual([F.ino]);
  });

  it.each([true, false])(
    'is pruned and released once it is only cached; own: %s',
    async (isOwn) => {
      const kernel = kernelWith({ used: [F.ino], cached: [G.ino], canPrune: true });
      kernel.files.orphaned(V, [F.ino, G.ino], { isOwn });
      await kernel.turns(1);
      expect(kernel.released).toEqual([G.ino]);
      kernel.used.clear();
      await kernel.turns(1);
      expect(kernel.released).toEqual([G.ino, F.ino]);
    },
  );

  it.each([
    { what: "another host's directory", canPrune: true, directories: [F.ino] },
    { what: "another host's file", canPrune: false },
    { what: 'a large file', canPrune: false, isOwn: true, allocatedBytes: 2 ** 21 },
  ])('is released at once where pruning could not free it: $what', (how) => {
    const { files, released } = kernelWith({ used: [F.ino], ...how });
    files.orphaned(V, [F.ino], how);
    expect(released).toEqual([F.ino]);
  });

  it('is one of a bounded number where the kernel cannot prune', async () => {
    const length = WITHOUT_PRUNE.orphansMax + 1;
    const cached = Array.from({ length }, (_, at) => (100 + at) as InodeNumber);
    const { files, released, turns } = kernelWith({ cached, canPrune: false });
    files.orphaned(V, cached, { isOwn: true });
    await turns(1);
    expect(released).toEqual(cached.slice(-1));
  });

  it('is of no concern once it is linked, as an unnamed file can be', () => {
    const { files, released, forget } = kernelWith({ used: [F.ino], canPrune: true });
    files.orphaned(V, [F.ino], { isOwn: true });
    files.linked(F);
    forget(F);
    expect(released).toEqual([]);
  });
});

describe('many files that lose their last names at once', () => {
  const inos = Array.from({ length: 10_000 }, (_, at) => (100 + at) as InodeNumber);

  /** Each was announced by itself, and the shard has answered nothing yet. */
  function flooded() {
    const releases: (readonly InodeNumber[])[] = [];
    const answer = Promise.withResolvers<void>();
    const files = new FilesInUse({
      release: (_, some) => {
        releases.push(some);
        return answer.promise;
      },
      nowMs: () => 0,
    });
    for (const ino of inos) files.orphaned(V, [ino]);
    const answerAll = async (): Promise<void> => {
      answer.resolve();
      await new Promise(setImmediate);
    };
    return { files, releases, answerAll };
  }

  it('are released by few commands: a session can have only so many under way', async () => {
    const { releases, answerAll } = flooded();
    expect(releases).toHaveLength(RELEASES_MAX);
    await answerAll();
    expect(releases.flat()).toEqual(inos);
    expect(releases).toHaveLength(RELEASES_MAX + Math.ceil(inos.length / LIMITS.batchStepsMax));
  });

  it('hold up neither those that this host removed, nor those of another volume', () => {
    const { files, releases } = flooded();
    files.orphaned(V, [F.ino], { isOwn: true });
    files.orphaned(8 as VolumeNumber, [G.ino]);
    expect(releases.slice(RELEASES_MAX)).toEqual([[F.ino], [G.ino]]);
  });

  it('are checked again before their release: after a rollback they are other files', async () => {
    const { files, releases, answerAll } = flooded();
    const ino = inos.at(-1) as InodeNumber;
    files.forgetOrphans(V);
    files.opened({ volume: V, ino });
    files.orphaned(V, [ino]);
    await answerAll();
    expect(releases.slice(RELEASES_MAX)).toEqual([]);
    await files.closed({ volume: V, ino });
    expect(releases.slice(RELEASES_MAX)).toEqual([[ino]]);
  });
});

describe('files that this host removes one after the other', () => {
  function removing() {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const releases: (readonly number[])[] = [];
    const files = new FilesInUse({
      release: async (_, inos) => void releases.push(inos),
      nowMs: () => 0,
    });
    const remove = async (inos: readonly number[], volume = V): Promise<void> => {
      for (const ino of inos as InodeNumber[]) {
        await files.finding(KERNEL, async () => ({ node: { volume, ino } }));
        files.changing(volume, 'unlink');
        files.orphaned(volume, [ino], { isOwn: true });
        files.forgotten({ volume, ino }, 1);
      }
    };
    return { files, releases, remove };
  }

  it('are released together, but the first after a pause at once', async () => {
    const { releases, remove } = removing();
    await remove([1, 2, 3]);
    expect(releases).toEqual([[1]]);
    await vi.advanceTimersByTimeAsync(GATHER_MS);
    await remove([4, 5]);
    expect(releases).toEqual([[1], [2, 3]]);
    await vi.advanceTimersByTimeAsync(2 * GATHER_MS);
    await remove([6]);
    expect(releases).toEqual([[1], [2, 3], [4, 5], [6]]);
  });

  it('are released before another kind of change in their volume', async () => {
    const { files, releases, remove } = removing();
    await remove([1, 2]);
    await remove([3, 4], 8 as VolumeNumber);
    files.changing(V, 'write-extents');
    expect(releases).toEqual([[1], [3], [2]]);
  });

  it('stay when they are opened meanwhile', async () => {
    const { files, releases, remove } = removing();
    await remove([1, F.ino, G.ino]);
    files.opened(F);
    await files.releaseGathered(V, {});
    expect(releases).toEqual([[1], [G.ino]]);
  });

  it('leave no timer behind at the end', async () => {
    const { files, remove } = removing();
    await remove([1, 2]);
    files.close();
    expect(vi.getTimerCount()).toBe(0);
  });
});

describe('a removed file that the kernel has found and never forgets', () => {
  it.each([
    { when: 'timers fire early', foundMs: 0, removedMs: 0, pace: 0.999 },
    { when: 'it is removed just before a turn', foundMs: 0, removedMs: FOUND_MS - 100, pace: 1 },
    { when: 'a turn comes late', foundMs: 0, removedMs: 2 * FOUND_MS - 100, pace: 1 },
    { when: 'it is found at a late turn', foundMs: 2 * FOUND_MS - 1, removedMs: 0, pace: 1 },
  ])('stays for one or two periods when $when', async ({ foundMs, removedMs, pace }) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { files, released, find, clock } = bench();
    clock.ms = foundMs;
    await find(F);
    clock.ms += removedMs;
    files.orphaned(V, [F.ino]);
    while (released.length === 0 && clock.ms < 9 * FOUND_MS) {
      clock.ms += pace;
      vi.advanceTimersByTime(1);
    }
    expect(clock.ms - foundMs).toBeGreaterThanOrEqual(FOUND_MS);
    expect(clock.ms - foundMs).toBeLessThan(2 * FOUND_MS + 10);
  });
});
