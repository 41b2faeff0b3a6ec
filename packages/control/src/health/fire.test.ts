import { DEFAULT_POLICY } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { type ExposedVolume, fireLosses } from './fire.ts';

const BUCKET = 's3:https://s3.example.com/backups';
const NOW = '2026-01-09T00:00:00.000Z';
const OUTSIDE = { repositories: [{ name: 'offsite', place: BUCKET }] };

function volume(name: string, more: Partial<ExposedVolume> = {}): ExposedVolume {
  return { name, createdAt: '2025-01-01T00:00:00.000Z', policy: DEFAULT_POLICY, ...more };
}

function backedUp(name: string, day: number, repository = BUCKET): ExposedVolume {
  const counts = { files: 1, bytes: 1, bytesRead: 1, bytesSent: 1, tookMs: 1 };
  const at = `2026-01-0${day}T00:00:00.000Z`;
  return volume(name, { lastBackup: { id: 'ab'.repeat(32), at, repository, ...counts } });
}

it('puts the volumes without a copy first, and those that need none last', () => {
  const volumes = [
    volume('cache', { scheduleOrigins: { backup: { isOptedOut: true } } }),
    backedUp('fresh', 2),
    volume('small', { usedBytes: 1 }),
    backedUp('old', 1),
    volume('large', { usedBytes: 2 }),
  ];
  const names = fireLosses(volumes, OUTSIDE, NOW).map(({ name }) => name);
  expect(names).toEqual(['large', 'small', 'old', 'fresh', 'cache']);
});

it('doubts a backup in a directory, or in a damaged repository', () => {
  const lastVerification = { at: '2026-01-04T00:00:00.000Z', readShare: 1, problems: 2 };
  const volumes = [
    backedUp('good', 1),
    backedUp('near', 2, '/srv/backups'),
    { ...backedUp('damaged', 3), lastVerification },
  ];
  const points = fireLosses(volumes, OUTSIDE, NOW).map(({ recoveryPoint }) => recoveryPoint);
  expect(points.map((point) => ({ where: point?.where, doubt: point?.doubt }))).toEqual([
    { where: 'offsite', doubt: undefined },
    { where: '/srv/backups', doubt: expect.stringContaining('directory') },
    { where: 'offsite', doubt: expect.stringContaining('2 problems') },
  ]);
});

it('counts a mirror where it has more than a backup that can be trusted', () => {
  const syncedAt = '2026-01-02T00:00:00.000Z';
  const sent = ['older', 'newer', 'near', 'anew'].map((name) => ({ volume: name, syncedAt }));
  const mirrors = [
    { name: 'out', role: 'primary', volumes: [...sent, { volume: 'unsent' }] },
    { name: 'in', role: 'standby', volumes: [{ volume: 'theirs', syncedAt }] },
  ] as const;
  const volumes = [
    backedUp('older', 1),
    backedUp('newer', 3),
    backedUp('near', 3, '/srv/backups'),
    volume('unsent'),
    volume('anew', { createdAt: NOW }),
    volume('theirs'),
  ];
  const losses = fireLosses(volumes, { ...OUTSIDE, mirrors }, NOW);
  expect(losses.map(({ name, recoveryPoint }) => [name, recoveryPoint?.kind])).toEqual([
    ['unsent', undefined],
    ['anew', undefined],
    ['older', 'standby'],
    ['near', 'standby'],
    ['newer', 'backup'],
    ['theirs', 'primary'],
  ]);
});
