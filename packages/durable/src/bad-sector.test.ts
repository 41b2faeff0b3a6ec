import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { openDurableLevel, reopenLevel } from './level.ts';
import { openSoundLevel } from './second-copy.ts';

const disk = vi.hoisted(() => ({ unreadable: /^$/, isAway: false }));
const failure = (): Promise<never> =>
  Promise.reject(Object.assign(new Error('i/o error'), { code: 'EIO' }));

vi.mock('node:fs/promises', async (original) => {
  const real = await original<typeof import('node:fs/promises')>();
  const open: typeof real.open = async (path, ...rest) => {
    const file = await real.open(path, ...rest);
    if (!disk.unreadable.test(String(path))) return file;
    // The first read only ends early.
    const readSound = file.read.bind(file);
    const read = (into: Buffer, at: number) => (at === 0 ? readSound(into, 0, 1, 0) : failure());
    return Object.assign(file, { read });
  };
  return { ...real, open };
});
vi.mock('@holdfast/linux/page-cache', () => ({
  dropCachedPages: () => (disk.isAway ? failure() : Promise.resolve()),
}));

describe.each([/\.ldb$/, /\.log$/, /MANIFEST/])('a database whose %s gives EIO', (files) => {
  let directory: string;
  const heal = (): void => void Object.assign(disk, { unreadable: /^$/, isAway: false });
  const open = () => {
    const path = join(directory, 'state');
    return openSoundLevel(path, { open: () => openDurableLevel(path), onDamage: heal });
  };

  beforeEach(async () => {
    heal();
    directory = mkdtempSync(join(tmpdir(), 'holdfast-sector-'));
    for (const key of ['in a table', 'in the log']) {
      await using level = await open();
      await level.put(key, '');
    }
    disk.unreadable = files;
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it('is left alone while the disk reads nothing', async () => {
    disk.isAway = true;
    await expect(open()).rejects.toMatchObject({ code: 'DISK_FAILED' });
    heal();
    await using level = await open();
    expect(await level.keys().all()).toHaveLength(2);
  });

  it('is set aside when the disk reads other files', async () => {
    await (await open()).close();
    expect(readdirSync(directory)).toContain('state.damaged');
  });
});

it('does not open a database again whose log cannot be read now', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-sector-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const level = await openDurableLevel(join(directory, 'index'));
  await level.put('in the log', '');
  Object.assign(disk, { unreadable: /\.log$/, isAway: true });
  await expect(reopenLevel(level)).rejects.toMatchObject({ code: 'DISK_FAILED' });
});
