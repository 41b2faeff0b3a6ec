import { DEFAULT_POLICY, type VolumePolicy } from '@holdfast/protocol';
import { expect, test } from 'vitest';
import {
  changeToFollow,
  changeToTakeOver,
  laterOptions,
  optionOfPrimary,
  unmetOptions,
} from './options.ts';

const policy = (options: Partial<VolumePolicy> = {}) => ({ ...DEFAULT_POLICY, ...options });
const BARE = { hasBucket: false, repositories: [] };
const EQUIPPED = { hasBucket: true, repositories: ['vault'] };
const BACKUPS = { backupRepository: 'vault', backupSchedule: '0 0 * * *' };
const SNAPSHOTS = { snapshotSchedule: '0 * * * *', snapshotKeep: 'hourly=24' };

test('a copy follows options that are set and removed, but no schedule', () => {
  const primary = policy({ access: 'single', quotaInodes: 9, ...SNAPSHOTS, ...BACKUPS });
  const copy = policy({ iops: 100, class: 'hdd', quotaBytes: 5 });
  const removed = { iops: 0, class: 'auto', quotaBytes: 0 };
  expect(changeToFollow(primary, copy)).toEqual({ access: 'single', quotaInodes: 9, ...removed });
  expect(changeToFollow(primary, primary)).toEqual({});
});

test('the number of durable copies comes with the number of copies', () => {
  expect(changeToFollow(policy({ replicas: 5 }), policy())).toEqual({
    replicas: 5,
    minReplicas: 2,
  });
});

test('the copy of a block volume grows, and is never asked to shrink', () => {
  const block = (quotaBytes: number) => policy({ type: 'block', access: 'single', quotaBytes });
  expect(changeToFollow(block(64), block(32))).toEqual({ quotaBytes: 64 });
  expect(changeToFollow(block(32), block(64))).toEqual({});
});

test('a standby may change only its schedules and its archive', () => {
  expect(optionOfPrimary({ quotaBytes: 1 }, policy())).toBe('quotaBytes');
  const own = { ...SNAPSHOTS, ...BACKUPS, archiveAfterMs: 1_000, quotaBytes: 0, iops: 0 };
  expect(optionOfPrimary(own, policy())).toBeUndefined();
});

test('a promotion takes backups and the archive only where the cluster has the means', () => {
  const later = { ...SNAPSHOTS, ...BACKUPS, archiveAfterMs: 86_400_000 };
  const copy = { policy: policy() };
  expect(changeToTakeOver(later, copy, EQUIPPED)).toEqual({ ...later, backupKeep: '' });
  expect(unmetOptions(later, EQUIPPED)).toEqual([]);
  expect(changeToTakeOver(later, copy, BARE)).toEqual(SNAPSHOTS);
  expect(unmetOptions(later, BARE).join()).toMatch(/no bucket.*no repository 'vault'/);
});

test('a volume that comes home keeps what the other cluster could not honour', () => {
  const home = { policy: policy({ ...BACKUPS, ...SNAPSHOTS, archiveAfterMs: 1_000 }) };
  expect(changeToTakeOver(SNAPSHOTS, home, EQUIPPED)).toEqual({});
  expect(changeToTakeOver({}, home, EQUIPPED)).toEqual({});
});

test('a promotion changes no schedule that the copy has, and none that it has opted out of', () => {
  const pruning = {
    snapshotSchedule: '* * * * *',
    snapshotKeep: 'last=1',
    ...BACKUPS,
    backupKeep: 'last=1',
  };
  const own = policy({ ...SNAPSHOTS, ...BACKUPS });
  const off = { isOptedOut: true } as const;
  for (const copy of [
    { policy: own },
    { policy: own, scheduleOrigins: { snapshot: { pattern: '*' } } },
    { policy: policy(), scheduleOrigins: { snapshot: off, backup: off } },
  ])
    for (const later of [pruning, { snapshotSchedule: '' }])
      expect(changeToTakeOver(later, copy, EQUIPPED)).toEqual({});
});

test('a copy stays in the trash for a week at least, until it is promoted', () => {
  const week = 7 * 86_400_000;
  const primary = policy({ trashMs: 0 });
  expect(changeToFollow(primary, policy())).toEqual({});
  expect(changeToFollow(primary, primary)).toEqual({ trashMs: week });
  expect(changeToFollow(policy({ trashMs: 2 * week }), policy())).toEqual({ trashMs: 2 * week });
  expect(changeToTakeOver(laterOptions(primary), { policy: policy() }, BARE)).toEqual({
    trashMs: 0,
  });
});
