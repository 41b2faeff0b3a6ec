import type { BackupSnapshot } from '@holdfast/backup';
import type { VolumeNumber, VolumeRestore } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { backupHost } from '../backup/lineage.ts';
import { planVolumes } from './plan.ts';
import type { SavedSettings } from './saved-settings.ts';

type Saved = SavedSettings['volumes'][number];

const DB: Saved = { name: 'db', number: 2, policy: { backupRepository: 'r' }, scheduleOrigins: {} };
const PRESENT = { name: 'db', number: 1 as VolumeNumber };

function backup(id: string, day: number, cluster: string, volume: number) {
  const tags = [`holdfast-base=${volume}/1`];
  return {
    id: id as BackupSnapshot['id'],
    hostname: backupHost(cluster),
    tags,
    paths: ['/volumes/db'],
    timeNs: BigInt(day),
  };
}

const BACKUPS = [
  backup('own-1', 1, 'old', 2),
  backup('own-2', 2, 'old', 2),
  backup('earlier-volume', 3, 'old', 1),
  backup('new-cluster', 4, 'new', 2),
];

function planOf(volume: Saved, present: Parameters<typeof planVolumes>[2] = []) {
  return planVolumes(
    { clusterId: 'old', volumes: [volume], savedAt: '2027-01-01T00:00:00Z' },
    new Map([['r', BACKUPS]]),
    present,
  )[0];
}

function restoredFrom(id: string, state: VolumeRestore['state']) {
  const source = { repository: 'r', volume: 'db', backup: id };
  return [{ ...PRESENT, restore: { source, state, since: '', withPolicy: false, asked: {} } }];
}

describe('a volume of the lost cluster', () => {
  it('is not made empty if its only backup is in a repository without a name', () => {
    const volume = { ...DB, number: 9, otherPlace: '/srv/other' };
    expect(planOf(volume)).toMatchObject({ step: 'elsewhere', otherPlace: '/srv/other' });
    expect(planOf(volume, [PRESENT])).toMatchObject({ step: 'done' });
  });

  it('gets its own newest backup, and none of another volume or cluster', () => {
    expect(planOf(DB)).toMatchObject({ step: 'restore', backup: { id: 'own-2', repository: 'r' } });
  });

  it('gets the backup that it was restored from, if it has made none since', () => {
    expect(planOf({ ...DB, number: 9, continues: 'own-1' })?.backup?.id).toBe('own-1');
  });

  it('is made empty if it has no backup, but not if its repository is out of reach', () => {
    expect(planOf({ ...DB, number: 9 })?.step).toBe('create');
    const elsewhere = { ...DB, policy: { backupRepository: 'away' } };
    expect(planOf(elsewhere)).toEqual({
      name: 'db',
      step: 'unreachable',
      policy: elsewhere.policy,
    });
  });

  it('goes on with the backup that an earlier run has begun with', () => {
    const begun = planOf(DB, restoredFrom('own-1', 'restoring'));
    expect(begun).toMatchObject({ step: 'restore', backup: { id: 'own-1' } });
    expect(planOf(DB, restoredFrom('own-1', 'done'))?.step).toBe('done');
  });

  it('comes back if it is younger than the settings, and then keeps the name of an earlier one', () => {
    const lost = { clusterId: 'old', volumes: [DB], savedAt: '1970-01-01T00:00:00.000000004Z' };
    const backups = new Map([['r', [...BACKUPS, backup('by-hand', 5, 'old', 3)]]]);
    expect(planVolumes(lost, backups, [])).toMatchObject([
      { name: 'db-2', step: 'restore', backup: { id: 'own-2' } },
      { name: 'db', step: 'restore', backup: { id: 'by-hand' }, isUnlisted: true },
    ]);
  });

  it('never replaces another volume of its name', () => {
    for (const present of [[PRESENT], restoredFrom('earlier-volume', 'done')])
      expect(planOf(DB, present)?.step).toBe('taken');
  });

  it('is for the claim that was noted or that its name tells, unless a later volume had that claim', () => {
    const volumes = [
      { ...DB, name: 'shop.db.a-0123abcd', number: 7 },
      { ...DB, name: 'shop.db.a-4567abcd', number: 2 },
      { ...DB, name: 'shop.long-0123456789ab', number: 8, claim: 'shop/longer' },
      { ...DB, name: 'shop.gone-0123abcd.deleted-9', number: 9 },
    ];
    const lost = { clusterId: 'old', volumes, savedAt: '2027-01-01T00:00:00Z' };
    const claims = planVolumes(lost, new Map([['r', BACKUPS]]), []).map(({ claim }) => claim);
    expect(claims).toEqual(['shop/db.a', undefined, 'shop/longer', undefined]);
  });

  it('follows its patterns again, stays opted out, and keeps its other options', () => {
    const policy = { type: 'block', uid: 5, backupRepository: 'r', backupSchedule: '0 0 * * *' };
    const scheduleOrigins = { backup: { pattern: '*' }, snapshot: { isOptedOut: true } } as const;
    expect(planOf({ ...DB, policy, scheduleOrigins })?.policy).toEqual({
      type: 'block',
      snapshotSchedule: '',
    });
  });
});
