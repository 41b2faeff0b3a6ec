import type { GroupStatus } from '@holdfast/raft';
import { expect, it } from 'vitest';
import { DiskLag } from './disk-lag.ts';

/** Who is asked to lead within six ticks, when the leader may be three behind. */
function asked(
  at: (tick: number) => { commit: number; persisted: number },
  active = [2, 3],
): number[] {
  const lag = new DiskLag(3);
  return [0, 1, 2, 3, 4, 5].flatMap((tick) => {
    const followers = [2, 3].map((id) => ({
      id,
      match: at(tick).commit,
      isActive: active.includes(id),
    }));
    const status = { ...at(tick), followers, membership: { voters: [1, 2, 3] }, transferTo: 0 };
    return lag.tick(status as unknown as GroupStatus) ?? [];
  });
}

it('asks the followers in turn while the disk stands still', () => {
  expect(asked(() => ({ commit: 9, persisted: 8 }))).toEqual([2, 3, 2]);
});

it('asks nobody when the disk is always a little behind, when all disks hang, or without a majority of others', () => {
  expect(asked((tick) => ({ commit: tick + 2, persisted: tick }))).toEqual([]);
  expect(asked(() => ({ commit: 8, persisted: 8 }))).toEqual([]);
  expect(asked(() => ({ commit: 9, persisted: 8 }), [2])).toEqual([]);
});
