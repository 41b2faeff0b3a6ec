import { INTERNAL_SESSION, type InodeNumber, type View } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import type { StateSource } from '../state/state.ts';
import { chunkExtent, TestShard } from '../test-shard.ts';
import { view } from '../views.ts';

/** A query during which the snapshot 'old' is removed, and all that only it saw is deleted. */
function lookDuringRemoval(shard: TestShard, wanted: View): Promise<unknown> {
  const remove = async (): Promise<void> => {
    shard.internal({ op: 'remove-snapshot', name: 'old' });
    await shard.reclaimAll();
  };
  let removal: Promise<void> | undefined;
  const state: StateSource = {
    get: (key) => shard.state.get(key),
    async *scan(from, to, limit) {
      removal ??= remove();
      await removal;
      yield* shard.state.scan(from, to, limit);
    },
  };
  return view(state, { session: INTERNAL_SESSION, volume: shard.volume, view: wanted });
}

/** A file has data in the snapshot 'old' (generation 1), and a hole in 'young' (2). */
function withPunchedFile(): { shard: TestShard; ino: InodeNumber } {
  const shard = new TestShard();
  const { ino } = shard.create('f');
  shard.write(ino, chunkExtent(0, 100, 1));
  shard.do({ op: 'create-snapshot', name: 'old' });
  shard.do({ op: 'fallocate', ino, mode: 'punch', keepSize: true, offset: 0, length: 100 });
  shard.do({ op: 'create-snapshot', name: 'young' });
  return { shard, ino };
}

describe('comparing two snapshots fails when the older one is removed meanwhile', () => {
  it('for the ranges of a file', async () => {
    const { shard, ino } = withPunchedFile();
    const wanted = { view: 'changed-ranges', ino, from: 1, at: 2, offset: 0, count: 9 } as const;
    expect(await shard.view(wanted)).toEqual({ ranges: [{ offset: 0, length: 100 }] });
    await expect(lookDuringRemoval(shard, wanted)).rejects.toMatchObject({ code: 'ESTALE' });
  });

  it('for inodes', async () => {
    const { shard } = withPunchedFile();
    const wanted = { view: 'difference', from: 1, at: 2, after: '', count: 9 } as const;
    await expect(lookDuringRemoval(shard, wanted)).rejects.toMatchObject({ code: 'ESTALE' });
  });

  it('for inodes, with a rollback in between', async () => {
    const shard = new TestShard();
    shard.do({ op: 'create-snapshot', name: 'empty' });
    shard.create('undone');
    shard.internal({ op: 'rollback-volume', snapshot: 'empty', keep: 'old' });
    shard.internal({ op: 'create-snapshot', name: 'young' });
    const wanted = { view: 'difference', from: 2, at: 3, after: '', count: 9 } as const;
    await expect(lookDuringRemoval(shard, wanted)).rejects.toMatchObject({ code: 'ESTALE' });
  });
});
