import type { BackupSnapshot } from '@holdfast/backup';
import type { VolumeNumber, VolumeRestore } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { groupTags } from '../backup/group-backups.ts';
import { SCHEDULE_TAG } from '../backup/keep-rules.ts';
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

/** A backup of the lost cluster that is one of a group. */
function member(day: number, volume: number) {
  const single = backup(`group-${day}-${volume}`, day, 'old', volume);
  return { ...single, tags: [...single.tags, ...groupTags(BigInt(day), 2, undefined)] };
}

const BACKUPS = [
  backup('own-1', 1, 'old', 2),
  backup('own-2', 2, 'old', 2),
  backup('earlier-volume', 3, 'old', 1),
  backup('new-cluster', 4, 'new', 2),
];

function planOf(volume: Saved, present: Parameters<typeof planVolumes>[2] = []) {
  return planVolumes({ clusterId: 'old', volumes: [volume] }, new Map([['r', BACKUPS]]), present)
    .volumes[0];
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
    const byHand = { ...DB, number: 9, policy: {}, lastRepository: 'away' };
    expect(planOf(byHand)?.step).toBe('unreachable');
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
    const lost = { clusterId: 'old', volumes };
    const claims = planVolumes(lost, new Map([['r', BACKUPS]]), []).volumes.map(
      ({ claim }) => claim,
    );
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

describe('the volumes of an application', () => {
  /** Volume N is called vN, and has the Nth of the groups, or of the options. */
  function plan(
    groups: readonly (string | Record<string, string>)[],
    backups: readonly ReturnType<typeof backup>[],
    { isNewest = false, present = [] as Parameters<typeof planVolumes>[2] } = {},
  ) {
    const volumes = groups.map((group, at) => ({
      ...DB,
      name: `v${at + 1}`,
      number: at + 1,
      policy: typeof group === 'string' ? { group } : group,
    }));
    const all = new Map([['r', backups]]);
    const made = planVolumes({ clusterId: 'old', volumes }, all, present, { isNewest });
    return { ...made, days: made.volumes.map((one) => Number(one.backup?.timeNs)) };
  }
  const PAIR = [member(1, 1), member(1, 2)];
  const SINGLES = [backup('a', 5, 'old', 1), backup('b', 6, 'old', 2)];

  it.each(['shop', ''])("with group '%s' pass over newer backups of single volumes", (group) => {
    const { days, volumes, applications } = plan([group, group], [...PAIR, ...SINGLES]);
    expect(days).toEqual([1, 1]);
    expect(volumes.map(({ newer }) => newer?.id)).toEqual(['a', 'b']);
    expect(applications).toMatchObject([{ volumes: ['v1', 'v2'], isOfOneInstant: true }]);
  });

  it('pass over a group that was interrupted, or has only some of them', () => {
    expect(plan(['', ''], [...PAIR, member(2, 1)]).days).toEqual([1, 1]);
    const three = [...PAIR, member(1, 3), member(2, 1), member(2, 2)];
    expect(plan(['', '', ''], three).days).toEqual([1, 1, 1]);
  });

  it('are said to come from different instants if they have no common one, or the newest are asked for', () => {
    const split = [{ group: 'shop', volumes: ['v1', 'v2'], isOfOneInstant: false }];
    expect(plan(['shop', 'shop'], SINGLES)).toMatchObject({ days: [5, 6], applications: split });
    const newest = plan(['shop', 'shop'], [...PAIR, ...SINGLES], { isNewest: true });
    expect(newest).toMatchObject({ days: [5, 6], applications: split });
  });

  it('keep the instant of most of them when one has joined later', () => {
    const backups = [...PAIR, ...SINGLES, backup('c', 7, 'old', 3)];
    const { days, applications } = plan(['shop', 'shop', 'shop'], backups);
    expect([days, applications[0]?.isOfOneInstant]).toEqual([[1, 1, 7], false]);
  });

  it('are not held back by an old backup together with other applications or a former member', () => {
    expect(plan(['shop', 'blog'], [...PAIR, ...SINGLES]).days).toEqual([5, 6]);
    const backups = [...PAIR, member(1, 3), member(2, 1), member(2, 2), backup('c', 7, 'old', 3)];
    expect(plan(['shop', 'shop', ''], backups).days).toEqual([2, 2, 7]);
  });

  it('are known by the projects in their backups', () => {
    const backups = SINGLES.map((one) => ({
      ...one,
      tags: [...one.tags, 'holdfast-project=shop'],
    }));
    expect(plan([{}, {}], backups).applications).toEqual([
      { group: 'shop', volumes: ['v1', 'v2'], isOfOneInstant: false },
    ]);
  });

  it('are not held back by copies that were restored beside them', () => {
    const backups = [...PAIR, member(2, 1), member(2, 2)].map((one) => ({
      ...one,
      tags: [...one.tags, 'holdfast-project=shop'],
    }));
    const volumes = [1, 2, 3, 4].map((number) => ({
      ...DB,
      name: `v${number}`,
      number,
      ...(number > 2 && { continues: `group-1-${number - 2}` }),
    }));
    const made = planVolumes({ clusterId: 'old', volumes }, new Map([['r', backups]]), []);
    expect(made.volumes.map((one) => one.backup?.timeNs)).toEqual([2n, 2n, 1n, 1n]);
    expect(made.applications).toMatchObject([{ volumes: ['v1', 'v2'], isOfOneInstant: true }]);
  });

  it('are not held back by one that is no longer backed up', () => {
    const daily = { group: 'shop', backupSchedule: '0 0 * * *', backupRepository: 'r' };
    const backups = [...PAIR, member(1, 3), member(2, 1), member(2, 2)];
    const { days, applications } = plan([daily, daily, 'shop'], backups);
    expect([days, applications[0]?.isOfOneInstant]).toEqual([[2, 2, 1], false]);
  });

  it('take a group by hand with an unscheduled one, unless the schedule has run since', () => {
    const options = [{ backupSchedule: '0 0 * * *', backupRepository: 'r' }, {}];
    expect(plan(options, [...PAIR, ...SINGLES]).days).toEqual([1, 1]);
    const run = backup('run', 5, 'old', 1);
    const later = plan(options, [...PAIR, { ...run, tags: [...run.tags, SCHEDULE_TAG] }]);
    expect([later.days, later.applications[0]?.isOfOneInstant]).toEqual([[5, 1], false]);
  });

  it('go on with the instant that an earlier run has begun with', () => {
    const present = [{ ...PRESENT, name: 'v1', restoredBackup: 'group-1-1' }];
    const backups = [...PAIR, member(2, 1), member(2, 2)];
    expect(plan(['shop', 'shop'], backups, { present }).days).toEqual([1, 1]);
  });
});
