import { INTERNAL_SESSION, type InodeNumber, type Operation } from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { chunkExtent, inlineExtent, TestShard } from '../test-shard.ts';
import { needsOutageSnapshot } from './outage-snapshot.ts';

describe('the snapshot before an outage', () => {
  let shard: TestShard;
  let ino: InodeNumber;
  const take = (outage: number) =>
    shard.internal({ op: 'snapshot-before-outage', outage }).snapshot;
  const write = (extent = chunkExtent(0, 100, 2)): Operation & { op: 'write-extents' } => ({
    op: 'write-extents',
    ino,
    extents: [extent],
    append: false,
    killPrivileges: false,
  });
  const isNeeded = (operation: Operation, timeNs: bigint): boolean =>
    needsOutageSnapshot(
      shard.state,
      { volume: shard.volume, operation, timeNs },
      { epoch: 7, beganNs: 50n },
    );

  beforeEach(() => {
    shard = new TestShard();
    for (const level of [2, 3, 4]) {
      shard.internal({ op: 'prepare-level', level });
      shard.internal({ op: 'raise-level', level });
    }
    ino = shard.create('f').ino;
    shard.write(ino, chunkExtent(0, 100, 1));
  });

  it('comes before the first change that was made in the outage, or that names a chunk', () => {
    const batchOf = (operation: ReturnType<typeof write>, timeNs: bigint): Operation => ({
      op: 'batch',
      steps: [{ timeNs, operation }],
      nextInode: 0,
    });
    const small = write(inlineExtent(0, 'small'));
    expect(isNeeded({ op: 'acquire-delegation', mode: 'read' }, 60n)).toBe(false);
    expect(isNeeded({ op: 'set-attributes', ino, size: 0 }, 60n)).toBe(true);
    expect(isNeeded(batchOf(small, 40n), 60n)).toBe(false);
    expect(isNeeded(batchOf(small, 55n), 60n)).toBe(true);
    expect(isNeeded(batchOf(write(), 40n), 60n)).toBe(true);
    take(7);
    expect(isNeeded(write(), 60n)).toBe(false);
  });

  it('is taken once for each outage, even if it is removed or the volume is rolled back', () => {
    expect(take(7)?.name).toBe('holdfast-outage-7');
    shard.internal({ op: 'rollback-volume', snapshot: 'holdfast-outage-7', keep: 'kept' });
    shard.internal({ op: 'remove-snapshot', name: 'holdfast-outage-7' });
    expect(take(7)).toBeUndefined();
    expect(take(9)?.name).toBe('holdfast-outage-9');
  });

  it('is not taken later of a volume that was empty', () => {
    shard.do({ op: 'set-attributes', ino, size: 0 });
    expect(take(7)).toBeUndefined();
    shard.do(write());
    expect(take(7)).toBeUndefined();
  });

  it('lets the holder of a directory go on with its inode numbers, and a diff shows those files', async () => {
    const parent = shard.mkdir('mine');
    shard.do({ op: 'acquire-delegation', mode: 'write', directories: [parent] });
    const from = take(7)?.generation ?? 0;
    const none = { mode: 0o644, uid: 0, gid: 0, rdev: 0, target: '', exclusive: true };
    const operation = { op: 'create', parent, name: 'late', kind: 'file', ...none } as const;
    shard.do({ op: 'batch', steps: [{ timeNs: 1n, operation }], nextInode: parent + 2 });
    const wanted = { view: 'difference', from, after: '', count: 9 } as const;
    expect((await shard.view(wanted)).changes).toContainEqual(
      expect.objectContaining({ kind: 'created', ino: parent + 1 }),
    );
  });

  it('recalls no write delegation, and is for the leader alone', () => {
    shard.do({ op: 'acquire-delegation', mode: 'write' });
    const operation = { op: 'snapshot-before-outage', outage: 7 } as const;
    expect(shard.code(operation)).toBe('FORBIDDEN');
    expect(shard.code(operation, { session: INTERNAL_SESSION })).toBe('ok');
  });
});
