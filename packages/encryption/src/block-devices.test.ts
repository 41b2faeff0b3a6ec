import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { isOnLuks, isStolenWith } from './block-devices.ts';

const sysfs = mkdtempSync(join(tmpdir(), 'holdfast-sysfs-'));
afterAll(() => rmSync(sysfs, { recursive: true }));
let minors = 250;

/** Adds a device to the made-up tree, and returns its `st_dev`. A partition is named `disk/partition`. */
function device(name: string, { uuid = '', on = [] as string[] } = {}): bigint {
  const folder = join(sysfs, 'devices', name);
  for (const made of [join(folder, 'slaves'), join(folder, 'dm'), join(sysfs, 'dev', 'block')])
    mkdirSync(made, { recursive: true });
  if (name.includes('/')) writeFileSync(join(folder, 'partition'), '1\n');
  if (uuid !== '') writeFileSync(join(folder, 'dm', 'uuid'), `${uuid}\n`);
  for (const lower of on)
    symlinkSync(join(sysfs, 'devices', lower), join(folder, 'slaves', basename(lower)));
  const minor = minors++;
  symlinkSync(folder, join(sysfs, 'dev', 'block', `259:${minor}`));
  return BigInt((259 << 8) | (minor & 0xff) | ((minor & ~0xff) << 12));
}

const [sda1, sda2, sdb] = [device('sda/sda1'), device('sda/sda2'), device('sdb')];
device('sda/sda3');
const luks = device('dm-0', { uuid: 'CRYPT-LUKS2-0123-root', on: ['sda/sda3'] });

describe('LUKS beneath a file system', () => {
  it.each([
    ['a plain partition', false, sda1],
    ['a LUKS mapping', true, luks],
    ['LVM on LUKS', true, device('dm-1', { uuid: 'LVM-abc', on: ['dm-0'] })],
    ['a partition of a RAID on LUKS', true, device('md0', { on: ['dm-0'] }) && device('md0/md0p1')],
    [
      'LVM on LUKS and on a plain disk',
      false,
      device('dm-2', { uuid: 'LVM-d', on: ['dm-0', 'sdb'] }),
    ],
    ['dm-verity', false, device('dm-3', { uuid: 'CRYPT-VERITY-0123-usr', on: ['sdb'] })],
    ['a file system without a device', false, 42n],
  ])('%s: %s', (_what, isEncrypted, dev) => {
    expect(isOnLuks(dev, sysfs)).toBe(isEncrypted);
  });
});

describe('a key file', () => {
  it('is stolen with the data when it lies in the clear on the same disk', () => {
    expect([sda2, sda1, sdb, luks].map((key) => isStolenWith(key, sda2, sysfs))).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });
});
