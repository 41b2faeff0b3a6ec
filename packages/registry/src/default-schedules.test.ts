import {
  defaultScheduleOf,
  type PeerNumber,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { begun, type RegistryBench } from './testing/registry-bench.ts';
import { checkRegistryCommand } from './validate.ts';

const DAILY = { backupSchedule: '0 0 * * *', backupRepository: 'r', backupKeep: 'daily=7' };
const HOURLY = { backupSchedule: '0 * * * *', backupRepository: 'r' };

let registry: RegistryBench;

function begin(): void {
  registry = begun();
  registry.do({ op: 'raise-level', level: 3, peers: [1 as PeerNumber] });
  const repository = { name: 'r', place: '/r', id: 'ab'.repeat(32), hosts: [], verifyParts: 0 };
  const secrets = { password: 'p', credentials: {} };
  registry.do({ op: 'put-repository', repository, secrets, replace: false });
}

function create(name: string, policy: Partial<VolumePolicy> = {}): VolumeRecord {
  const { number } = registry.do({ op: 'create-volume', name, policy }).volume as VolumeRecord;
  return registry.do({ op: 'volume-ready', volume: number }).volume as VolumeRecord;
}

const setDefault = (pattern: string, policy: Partial<VolumePolicy>) =>
  registry.try({ op: 'set-default-schedule', kind: 'backup', pattern, policy });
const removeDefault = (pattern: string) =>
  registry.try({ op: 'remove-default-schedule', kind: 'backup', pattern });
const recordOf = (name: string) => registry.state.volumeNamed(name)?.record as VolumeRecord;
const timesOf = (name: string) => recordOf(name).policy.backupSchedule;

beforeEach(begin);

describe('a default schedule', () => {
  it('holds for present and future volumes, of which only the present ones are backed up at once', () => {
    create('old');
    setDefault('*', DAILY);
    expect(recordOf('old')).toMatchObject({
      policy: DAILY,
      backupRuns: { askedAt: expect.any(String) },
    });
    expect(create('new')).toMatchObject({
      policy: DAILY,
      scheduleOrigins: { backup: { pattern: '*' } },
    });
    expect(recordOf('new').backupRuns).toEqual({ since: expect.any(String), done: 0, failures: 0 });
    expect(registry.try({ op: 'create-volume', name: 'new', policy: {} }).ok).toBe(true);
  });

  it('backs a volume up at once whose last backup is in another repository', () => {
    const counts = { files: 1, bytes: 1, bytesRead: 1, bytesSent: 1, tookMs: 1 };
    const backup = { id: 'ab'.repeat(32), at: '2026-01-01T00:00:00.000Z', ...counts };
    const { number: volume } = create('old');
    registry.do({ op: 'note-backup', volume, backup: { ...backup, repository: '/elsewhere' } });
    setDefault('*', DAILY);
    expect(recordOf('old').backupRuns?.askedAt).toEqual(expect.any(String));
  });

  it('gives way to a more exact pattern, and comes back when that is removed', () => {
    create('shop-db');
    setDefault('shop-*', HOURLY);
    setDefault('*', DAILY);
    setDefault('*-cache', { backupSchedule: '' });
    create('shop-cache');
    expect(recordOf('shop-db').policy).not.toHaveProperty('backupKeep');
    expect(['shop-db', 'shop-cache'].map(timesOf)).toEqual([HOURLY.backupSchedule, undefined]);
    for (const pattern of ['shop-*', '*-cache']) removeDefault(pattern);
    expect(recordOf('shop-db').policy).toMatchObject(DAILY);
    removeDefault('*');
    expect(recordOf('shop-cache')).toEqual(
      expect.not.objectContaining({ backupRuns: expect.anything() }),
    );
  });

  it('leaves alone what a volume has chosen, before it or after, until that is reset', () => {
    create('own', HOURLY);
    create('out', { backupSchedule: '' });
    setDefault('*', DAILY);
    create('differs', { backupSchedule: HOURLY.backupSchedule });
    create('left');
    registry.do({ op: 'set-policy', name: 'left', policy: { backupSchedule: '' } });
    setDefault('*', { backupSchedule: '0 1 * * *' });
    const hourly = HOURLY.backupSchedule;
    expect(['own', 'differs', 'out', 'left'].map(timesOf)).toEqual([
      hourly,
      hourly,
      undefined,
      undefined,
    ]);
    expect(recordOf('differs').policy).toMatchObject({ backupKeep: DAILY.backupKeep });
    for (const name of ['own', 'out']) {
      registry.do({ op: 'reset-schedule', name, kind: 'backup' });
      expect(recordOf(name).policy).toMatchObject({ ...DAILY, backupSchedule: '0 1 * * *' });
    }
  });

  it('is still followed after a change of other options', () => {
    setDefault('*', DAILY);
    create('v');
    registry.do({
      op: 'set-policy',
      name: 'v',
      policy: { quotaBytes: 2 ** 30, snapshotSchedule: '' },
    });
    setDefault('*', HOURLY);
    expect(timesOf('v')).toBe(HOURLY.backupSchedule);
  });

  it('keeps its repository from being forgotten, also without volumes', () => {
    setDefault('*', DAILY);
    expect(registry.try({ op: 'remove-repository', name: 'r' })).toMatchObject({ code: 'EBUSY' });
  });

  it.each([
    ['no pattern', 'db', DAILY, 'BAD_REQUEST'],
    ['an odd pattern', '*/?', DAILY, 'BAD_REQUEST'],
    ['no repository', '*', { backupSchedule: DAILY.backupSchedule }, 'BAD_REQUEST'],
    ['an unknown repository', '*', { backupRepository: 'other' }, 'NOT_FOUND'],
  ])('is refused with %s, and nothing changes', (_, pattern, policy, code) => {
    const before = create('db');
    expect(setDefault(pattern, policy)).toMatchObject({ ok: false, code });
    expect(recordOf('db')).toEqual(before);
  });

  it('needs feature level 3', () => {
    const change = { op: 'reset-schedule', kind: 'backup', name: 'v' } as const;
    const command = { v: 1, id: 'c', time: '2026-01-01T00:00:00.000Z', change } as const;
    expect(() => checkRegistryCommand(command, () => 2)).toThrow(/needs feature level 3/);
  });

  it('does not lend its retention to a volume that names a repository', () => {
    setDefault('*', DAILY);
    create('later');
    registry.do({ op: 'set-policy', name: 'later', policy: HOURLY });
    for (const { policy } of [create('first', HOURLY), recordOf('later')])
      expect(policy).not.toHaveProperty('backupKeep');
  });

  it('gives a volume the same whether it was made before or after any changes', async () => {
    const pattern = fc.constantFrom('*', 'a*', '*b', 'a*b', 'x*');
    const step = fc.tuple(
      pattern,
      fc.constantFrom(DAILY, HOURLY, { backupSchedule: '' }, undefined),
    );
    const property = fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
      begin();
      create('a1b');
      for (const [one, policy] of steps)
        if (policy === undefined) removeDefault(one);
        else setDefault(one, policy);
      const { policy, scheduleOrigins } = create('a2b');
      const found = defaultScheduleOf(
        registry.state.cluster?.defaultSchedules ?? [],
        'backup',
        'ab',
      );
      expect(policy.backupSchedule).toBe(found?.policy.backupSchedule);
      expect([recordOf('a1b').policy, recordOf('a1b').scheduleOrigins]).toEqual([
        policy,
        scheduleOrigins,
      ]);
    });
    await fc.assert(property, { seed: 1, numRuns: 40 });
  });
});

describe('a volume that a user renames', () => {
  function rename(name: string, to: string): VolumeRecord {
    const { volume, removal } = registry.do({ op: 'begin-rename', name, to, staysInUse: true });
    const [number, revision] = [(volume as VolumeRecord).number, removal?.revision ?? 0];
    registry.do({ op: 'volume-trashed', volume: number, revision, snapshots: 0, until: '' });
    return registry.do({ op: 'volume-ready', volume: number }).volume as VolumeRecord;
  }

  it.each([
    ['db-1', 'db-2', DAILY, 'db-*'],
    ['db-1', 'same-1', DAILY, 'same-*'],
    ['db-1', 'web-1', DAILY, undefined],
    ['db-1', 'other', DAILY, undefined],
    ['other', 'web-1', HOURLY, 'web-*'],
  ])('never loses its schedule: from %s to %s', (from, to, policy, pattern) => {
    begin();
    setDefault('db-*', DAILY);
    setDefault('same-*', DAILY);
    setDefault('web-*', HOURLY);
    create(from);
    const renamed = rename(from, to);
    expect(renamed).toMatchObject({ name: to, policy, formerNames: [from] });
    expect(renamed.scheduleOrigins?.backup?.pattern).toBe(pattern);
  });

  it('remembers only its last names, each once', () => {
    begin();
    create('n0');
    for (let count = 1; count < 100; count++) rename(`n${count - 1}`, `n${count}`);
    expect(rename('n99', 'n97').formerNames).toEqual(
      [91, 92, 93, 94, 95, 96, 98, 99].map((n) => `n${n}`),
    );
  });
});
