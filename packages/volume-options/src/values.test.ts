import {
  DEFAULT_POLICY,
  POLICY_KEYS,
  type PolicyKey,
  policyField,
  valueText,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { parseOptions } from './options.ts';
import { parseOption, readablePolicy, writtenPolicy } from './values.ts';

/** A value of each field, as it is written and as it is kept. */
const WRITTEN: Readonly<Record<PolicyKey, readonly [string, unknown]>> = {
  type: ['block', 'block'],
  quotaBytes: ['1.5K', 1536],
  quotaInodes: ['7', 7],
  replicas: ['2', 2],
  minReplicas: ['1', 1],
  access: ['single', 'single'],
  consistency: ['close-to-open', 'close-to-open'],
  class: ['hdd', 'hdd'],
  trashMs: ['0', 0],
  iops: ['500', 500],
  bytesPerSecond: ['50M', 52_428_800],
  archiveAfterMs: ['30d', 2_592_000_000],
  erasure: ['2', 2],
  uid: ['0', 0],
  gid: ['999', 999],
  mode: ['02750', 0o2750],
  group: ['shop', 'shop'],
  snapshotSchedule: ['@hourly', '0 * * * *'],
  snapshotKeep: ['daily=7,hourly=24', 'hourly=24,daily=7'],
  backupPeriodMs: ['24h', 86_400_000],
  backupRepository: ['nightly', 'nightly'],
  backupSchedule: ['@daily', '0 0 * * *'],
  backupKeep: ['within=1m,daily=7', 'daily=7,within=1m'],
};

describe('an option of a volume', () => {
  it.each(Object.entries(WRITTEN))('%s is read as it is written', (key, [text, value]) => {
    const { option } = policyField(key as PolicyKey);
    expect(parseOption(key as PolicyKey, text)).toBe(value);
    expect(parseOptions([[option.toUpperCase(), text]])).toEqual({ [key]: value });
  });

  it('takes its word for nothing', () => {
    const given = ['size=none', 'snapshot-schedule=none', 'backup-keep=all', 'backup-period=none'];
    const pairs = given.map((text) => text.split('=') as [string, string]);
    expect(parseOptions(pairs)).toEqual({
      quotaBytes: 0,
      snapshotSchedule: '',
      backupKeep: '',
      backupPeriodMs: 0,
    });
    expect(() => parseOption('replicas', 'none')).toThrow(/from 1 to 7/);
  });

  it('names itself, the range and the way out when it is refused', () => {
    expect(() => parseOption('quotaBytes', '0', '--size')).toThrow(/^--size '0' .*10G.*or 'none'/);
    expect(() => parseOption('quotaInodes', '0')).toThrow(/from 1 to \d+, or 'none'/);
    expect(() => parseOption('access', 'one')).toThrow(
      "'single' for one host at a time, or 'many'",
    );
    expect(() => parseOption('uid', '4294967295')).toThrow(/from 0 to 4294967294/);
  });

  it('is shown to people as they would write it', () => {
    const shown = POLICY_KEYS.map((key) => valueText(key, DEFAULT_POLICY[key])).join(' ');
    expect(shown).toBe(
      'file none none 3 2 many strict auto none none 1w none none 0 0 0755 none none none none none none all',
    );
    expect(valueText('backupSchedule', '0 0 * * *')).toBe("'0 0 * * *'");
    expect(valueText('backupPeriodMs', 86_400_000)).toBe('1d');
  });
});

describe('a policy that others wrote down', () => {
  it('is read without what is odd in it', () => {
    const odd = { replicas: 99, uid: -1, gid: 1, access: 'some', snapshotSchedule: 'at night' };
    expect(readablePolicy({ ...odd, backupKeep: 'daily=7', evil: 1 })).toEqual({
      gid: 1,
      backupKeep: 'daily=7',
    });
  });

  it('has its schedules written in one way, and is refused when they are not understood', () => {
    expect(writtenPolicy({ backupSchedule: '@daily', snapshotSchedule: '', replicas: 2 })).toEqual({
      backupSchedule: '0 0 * * *',
      snapshotSchedule: '',
      replicas: 2,
    });
    expect(() => writtenPolicy({ snapshotKeep: '7' })).toThrow(/hourly=24/);
  });
});

it('takes a bandwidth with "/s", and names the range of one that is too small', () => {
  expect(parseOption('bytesPerSecond', '10MB/s')).toBe(10 * 2 ** 20);
  for (const text of ['512K', '1.5', '500000'])
    expect(() => parseOption('bytesPerSecond', text)).toThrow('from 1 MiB to 1 TiB');
});
