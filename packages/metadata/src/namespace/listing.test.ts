import { INTERNAL_SESSION, ROOT_INODE } from '@holdfast/protocol';
import { describe, expect, it, vi } from 'vitest';
import { inodeKey } from '../format/keys.ts';
import { TestShard } from '../test-shard.ts';

const LISTING = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 9 } as const;
const BY_CLUSTER = { session: INTERNAL_SESSION, answeredBelow: 0 } as const;

function takeSnapshot(shard: TestShard, name = 's'): number {
  return shard.do({ op: 'create-snapshot', name }).snapshot?.generation ?? 0;
}

describe('a name whose inode is missing', () => {
  function damaged(): TestShard {
    const shard = new TestShard();
    shard.create('whole');
    takeSnapshot(shard, 'before');
    shard.state.delete(inodeKey(shard.volume, shard.create('lost').ino));
    return shard;
  }

  it('fails the listing, also that of a snapshot', async () => {
    const shard = damaged();
    expect(await shard.viewCode(LISTING)).toBe('CORRUPT');
    expect(await shard.viewCode({ ...LISTING, at: takeSnapshot(shard) })).toBe('CORRUPT');
  });

  it('leaves the other names usable, and goes with a rollback', async () => {
    const shard = damaged();
    expect(await shard.viewCode({ view: 'lookup', parent: ROOT_INODE, name: 'whole' })).toBe('ok');
    shard.do({ op: 'rollback-volume', snapshot: 'before', keep: 'kept' }, BY_CLUSTER);
    shard.do({ op: 'acknowledge-rollback' });
    expect(await shard.names()).toEqual(['whole']);
  });

  it('goes with its volume', async () => {
    const shard = damaged();
    shard.do({ op: 'destroy-volume', force: true });
    await shard.reclaimAll();
    expect(await shard.viewCode(LISTING)).toBe('ENOENT');
  });
});

describe('a listing whose inodes are reclaimed while it scans', () => {
  /** Has `meanwhile` run when the names have been read. */
  function afterScans(shard: TestShard, scans: number, meanwhile: () => Promise<unknown>): void {
    const scan = shard.state.scan.bind(shard.state);
    const spy = vi.spyOn(shard.state, 'scan').mockImplementation(async function* (...range) {
      yield* scan(...range);
      if (--scans > 0) return;
      spy.mockRestore();
      await meanwhile();
    });
  }

  it('is stale, not damaged, when its snapshot was removed', async () => {
    const shard = new TestShard();
    const { ino } = shard.create('f');
    const at = takeSnapshot(shard);
    shard.do({ op: 'set-attributes', ino, mode: 0 });
    afterScans(shard, 2, () => {
      shard.do({ op: 'remove-snapshot', name: 's' });
      return shard.reclaimAll();
    });
    expect(await shard.viewCode({ ...LISTING, at })).toBe('ESTALE');
  });

  it('is stale, not damaged, when its volume was rolled back', async () => {
    const shard = new TestShard();
    takeSnapshot(shard);
    const { ino } = shard.create('f');
    afterScans(shard, 1, async () => {
      shard.do({ op: 'rollback-volume', snapshot: 's', keep: 'kept' }, BY_CLUSTER);
      shard.do({ op: 'remove-snapshot', name: 'kept' }, BY_CLUSTER);
      shard.internal({ op: 'reclaim', keys: [inodeKey(shard.volume, ino)] });
    });
    expect(await shard.viewCode(LISTING)).toBe('ESTALE');
  });
});
