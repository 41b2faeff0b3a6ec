import { DEFAULT_POLICY, type LastBackup } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import {
  type ExposedVolume,
  fireLosses,
  groupInstants,
  type Outside,
  type PlaceLook,
  wayBack,
} from './losses.ts';

const BUCKET = 's3:https://s3.example.com/backups';
const NEAR = '/srv/backups';
const NOW = '2026-03-01T00:00:00.000Z';
const [MINUTE, DAY] = [60_000, 86_400_000];
const ID = 'ab'.repeat(32);
const DAILY = { ...DEFAULT_POLICY, backupSchedule: '0 0 * * *', backupRepository: 'offsite' };
const FAILING = { since: NOW, done: 1, failures: 1 };

const ago = (ms: number): string => new Date(Date.parse(NOW) - ms).toISOString();

function volume(name: string, more: Partial<ExposedVolume> = {}): ExposedVolume {
  return { name, createdAt: '2025-01-01T00:00:00.000Z', policy: DEFAULT_POLICY, ...more };
}

function backup(ageMs: number, repository = BUCKET): LastBackup {
  const counts = { files: 1, bytes: 1, bytesRead: 1, bytesSent: 1, tookMs: 1 };
  return { id: ID, at: ago(ageMs), repository, ...counts };
}

/** Both places have the backup, but for those whose look has another `state`. A volume called 'idle' is unchanged. */
function fire(
  volumes: readonly ExposedVolume[],
  {
    lacking = {},
    ...more
  }: Partial<Outside> & { lacking?: Record<string, PlaceLook['state']> } = {},
) {
  const lookAt = (place: string) =>
    [
      place,
      { state: lacking[place] ?? 'listed', found: new Set(lacking[place] ? [] : [ID]) },
    ] as const;
  const looks = new Map([BUCKET, NEAR].map(lookAt));
  const outside = {
    repositories: [{ name: 'offsite', place: BUCKET }],
    mirrors: [],
    looks,
    instants: groupInstants(volumes),
    ...more,
  };
  return fireLosses(
    volumes.map((one) => ({
      volume: one,
      ...wayBack(one, outside, NOW),
      isUnchanged: one.name === 'idle',
    })),
    Date.parse(NOW),
  );
}

it('puts the volumes without a copy first, then those that lose most, and those that need none last', () => {
  const { volumes, level, summary } = fire([
    volume('cache', { scheduleOrigins: { backup: { isOptedOut: true } } }),
    volume('idle', { lastBackup: backup(9 * DAY) }),
    volume('fresh', { lastBackup: backup(MINUTE) }),
    volume('small', { usedBytes: 1 }),
    volume('old', { lastBackup: backup(DAY) }),
    volume('large', { usedBytes: 2 }),
  ]);
  expect(volumes.map(({ name, loses }) => `${name}: ${loses}`)).toEqual([
    'large: everything',
    'small: everything',
    'old: the last 24 h',
    'fresh: the last 1 min',
    'idle: nothing',
    'cache: everything',
  ]);
  expect([level, summary]).toEqual(['error', '2 volumes would be gone for good']);
});

it.each([
  [1, '1 s'],
  [59_001, '1 min'],
  [119 * MINUTE, '2 h'],
  [47 * 60 * MINUTE + 1, '2 days'],
])('rounds a loss of %i ms up to %s', (ageMs, text) => {
  expect(fire([volume('v', { lastBackup: backup(ageMs) })])).toMatchObject({
    level: 'ok',
    summary: expect.stringMatching(`at most the last ${text}$`),
  });
});

const verified = { at: NOW, readShare: 1, problems: 2 };
const failingVerification = [{ name: 'offsite', place: BUCKET, verifyRuns: FAILING }];

it.each<[string, Partial<ExposedVolume>, Parameters<typeof fire>[1]]>([
  ['a directory', { lastBackup: backup(1, NEAR) }, {}],
  ['2 problems', { lastVerification: verified }, {}],
  ['backups into it fail', { policy: DAILY, backupRuns: FAILING }, {}],
  ['its group', { policy: DAILY, groupFailures: { backup: { failure: '', failedAt: NOW } } }, {}],
  ['verification of the repository fails', {}, { repositories: failingVerification }],
  ['overdue', { policy: DAILY, lastBackup: backup(39 * DAY) }, {}],
  ['does not answer', {}, { lacking: { [BUCKET]: 'unchecked' } }],
  ['cannot check', {}, { lacking: { [BUCKET]: 'unchecked' }, repositories: [] }],
])("doubts a backup with '%s', also of an unchanged volume", (doubt, more, outside) => {
  expect(fire([volume('idle', { lastBackup: backup(1), ...more })], outside)).toMatchObject({
    level: 'warning',
    notes: [expect.stringContaining(doubt)],
  });
});

it.each(['listed', 'inside'] as const)(
  'does not count a backup that is not found where the place is %s, nor let it hide an older one',
  (state) => {
    const lastBackup = backup(1, NEAR);
    const all = [
      volume('only', { lastBackup }),
      volume('both', { lastBackup, otherBackups: [backup(DAY)] }),
    ];
    expect(fire(all, { lacking: { [NEAR]: state } }).volumes).toMatchObject([
      { name: 'only', level: 'error', loses: 'everything' },
      { name: 'both', level: 'warning', lostMs: DAY, recoveryPoint: { where: 'offsite' } },
    ]);
  },
);

it('counts the backup that a volume was restored from while that exists', () => {
  const restored = [volume('v', { restoredBackup: ID, createdAt: ago(MINUTE) })];
  expect(fire(restored).volumes).toMatchObject([{ level: 'ok', loses: 'the last 1 min' }]);
  expect(fire(restored, { lacking: { [BUCKET]: 'listed', [NEAR]: 'listed' } }).level).toBe('error');
});

it('counts a mirror where it has more than a backup that can be trusted', () => {
  const syncedAt = ago(2 * MINUTE);
  const sent = ['older', 'newer', 'near', 'remade'].map((name) => ({ volume: name, syncedAt }));
  const mirrors = [
    { name: 'out', role: 'primary', isBehind: false, volumes: [...sent, { volume: 'unsent' }] },
    { name: 'in', role: 'standby', isBehind: false, volumes: [{ volume: 'theirs', syncedAt }] },
    { name: 'old', role: 'standby', isBehind: true, volumes: [{ volume: 'unheard', syncedAt }] },
  ] as const;
  const volumes = [
    volume('older', { lastBackup: backup(3 * MINUTE) }),
    volume('newer', { lastBackup: backup(MINUTE) }),
    volume('near', { lastBackup: backup(MINUTE, NEAR) }),
    volume('unsent'),
    volume('remade', { createdAt: NOW }),
    volume('theirs'),
    volume('unheard'),
  ];
  const losses = fire(volumes, { mirrors }).volumes;
  expect(
    losses.map(({ name, level, recoveryPoint }) => [name, level, recoveryPoint?.kind]),
  ).toEqual([
    ['unsent', 'error', undefined],
    ['remade', 'error', undefined],
    ['unheard', 'warning', 'primary'],
    ['older', 'ok', 'standby'],
    ['near', 'ok', 'standby'],
    ['newer', 'ok', 'backup'],
    ['theirs', 'ok', 'primary'],
  ]);
});

it("counts from a group's last common backup, which a rebuild takes before newer ones of single volumes", () => {
  const backupRuns = { since: ago(DAY), due: ago(30 * MINUTE), done: 1, failures: 0 };
  const losses = (...agesMs: number[]) =>
    fire(
      agesMs.map((ageMs, index) =>
        volume(`v${index}`, {
          policy: { ...DAILY, group: 'shop' },
          backupRuns,
          lastBackup: backup(ageMs),
        }),
      ),
    ).volumes.map(({ loses }) => loses);
  expect(losses(MINUTE, MINUTE)).toEqual(['the last 1 min', 'the last 1 min']);
  expect(losses(MINUTE, 2 * MINUTE)).toEqual(['the last 30 min', 'the last 30 min']);
  expect(losses(29 * MINUTE, 50 * MINUTE)).toEqual(['the last 50 min', 'the last 50 min']);
});
