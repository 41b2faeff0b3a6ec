import { HoldfastError, type InodeNumber, type ShardId } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { SnapshotWorld, VOLUME } from '../snapshots/test-world.ts';

const SHARD = 1 as ShardId;

describe('files that are open since an earlier process', () => {
  let world: SnapshotWorld;
  beforeEach(() => {
    vi.useFakeTimers();
    world = new SnapshotWorld();
  });
  afterEach(() => {
    world.session.abandon();
    vi.useRealTimers();
  });

  const reopen = (ino: number): void =>
    world.fileSystem.reopen(
      { volume: VOLUME, ino: ino as InodeNumber },
      { write: true, isAlone: false },
    );

  it('keep the session alive although nobody uses them', async () => {
    for (const ino of [2, 3, 4]) reopen(ino);
    await vi.advanceTimersByTimeAsync(120_000);
    expect(world.session.trustedUntilMs(SHARD)).toBeGreaterThan(performance.now());
    expect(world.views).toHaveLength(1);
  });

  it('do so also when the shard cannot be reached at first', async () => {
    vi.spyOn(world.session, 'view').mockRejectedValueOnce(new HoldfastError('NO_QUORUM'));
    reopen(2);
    await vi.advanceTimersByTimeAsync(10_000);
    expect(world.session.trustedUntilMs(SHARD)).toBeGreaterThan(performance.now());
  });
});
