import type { VolumePolicy } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { backupHost } from '../backup/lineage.ts';
import { backupsSince, lostVolumes } from './lost-volumes.ts';

const SCHEDULE = { backupSchedule: '0 0 * * *', backupRepository: 'r' };
const DB = {
  name: 'db',
  number: 2,
  policy: { ...SCHEDULE, quotaBytes: 10, iops: 500 },
  scheduleOrigins: { backup: { pattern: '*' } },
};

function after(policy: Partial<VolumePolicy> | undefined, number = 2) {
  const later = [{ number, backup: { paths: ['/volumes/db'] }, policy }];
  return lostVolumes({ volumes: [DB], repositories: [{ name: 'r' }] }, later);
}

it("only a cluster's newest backups from after its settings know better", () => {
  const backup = (timeNs: bigint, number: number, cluster = 'old') => ({
    hostname: backupHost(cluster),
    tags: [`holdfast-base=${number}/1`],
    timeNs,
  });
  const all = [backup(3n, 1), backup(6n, 2), backup(5n, 2), backup(7n, 3, 'new')];
  const lost = { clusterId: 'old', savedAt: '1970-01-01T00:00:00.000000004Z' };
  expect([...backupsSince(all, lost)]).toEqual([[2, all[1]]]);
});

it('a volume has the options of its later backup, and follows its pattern if the schedule is the same', () => {
  const policy = { ...SCHEDULE, quotaBytes: 100 };
  expect(after(policy)).toEqual([{ ...DB, policy }]);
  expect(after(undefined)).toEqual([DB]);
});

it('a schedule that was changed or ended since stays so, unless its repository is unknown', () => {
  const own = after({ ...SCHEDULE, backupSchedule: '0 * * * *' });
  expect(own[0]?.scheduleOrigins).toEqual({ backup: {} });
  expect(after({})[0]?.scheduleOrigins).toEqual({ backup: { isOptedOut: true } });
  expect(after({ ...SCHEDULE, backupRepository: 'new' })).toEqual([{ ...DB, policy: SCHEDULE }]);
});

it('a volume that is younger than the settings comes back, and keeps the name of an earlier one', () => {
  expect(after({ type: 'block' }, 3)).toMatchObject([
    { name: 'db-2', number: 2 },
    { name: 'db', number: 3, policy: { type: 'block' } },
  ]);
});
