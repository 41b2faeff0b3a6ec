/** Images that are mounted after a growth has gone wrong, or that somebody else has made. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { hasToGrow, IMAGE_BYTES_MAX } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { geometryOf, hasRoomToGrow } from '../../packages/attachment/src/image/grow.ts';
import { makeImage, mountImage, unmountImage } from '../../packages/attachment/src/image/image.ts';

// As in Holdfast's container, whatever rights this machine gives root.
vi.mock(import('../../packages/attachment/src/image/grow.ts'), async (original) => ({
  ...(await original()),
  canGrowMounted: () => false,
}));

const MIB = 2 ** 20;
/** What resize2fs leaves when it is cut off: the mark of errors, and an invalid inode for the descriptors to come. */
const DAMAGE = `printf 'clri <7>\\nssv state 3\\n' | debugfs -w -f - "$2"`;

let directory: string;
let problems: unknown[];
const at = (...names: readonly string[]): string => join(directory, ...names);

const mount = (mebibytes: number): Promise<string> =>
  mountImage(
    at('image'),
    at('mounted'),
    { quotaBytes: mebibytes * MIB, uid: 0, gid: 0, mode: 0o755 },
    { onDevice: () => {}, onNotGrown: (error) => problems.push(error) },
  );

beforeEach(async () => {
  directory = await fs.mkdtemp('/var/tmp/holdfast-image-');
  problems = [];
  await fs.writeFile(join(await mount(64), 'file'), 'kept');
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await unmountImage(at('mounted'));
  await fs.rm(directory, { recursive: true });
});

it('refuses an image whose folder is a link', async () => {
  await fs.rm(at('mounted', 'files'), { recursive: true });
  await fs.symlink('/etc', at('mounted', 'files'));
  await unmountImage(at('mounted'));
  await expect(mount(64)).rejects.toThrow(/not a directory/);
});

it('has an inode for each block, so that the smallest files fill it', async () => {
  const { bfree, ffree } = await fs.statfs(at('mounted'));
  expect(bfree * 4096).toBeGreaterThan(48 * MIB);
  expect(ffree).toBeGreaterThan(bfree);
});

it('can be made at the greatest size, with the groups that a small one would grow by', async () => {
  await makeImage(at('greatest'), IMAGE_BYTES_MAX);
  const geometry = await geometryOf(at('greatest'));
  expect(geometry.inodesPerGroup).toBe((await geometryOf(at('image'))).inodesPerGroup);
  expect(hasToGrow(geometry, IMAGE_BYTES_MAX)).toBe(false);
});

/** What dumpe2fs(8) says of the things that a size decides. */
function layoutOf(image: string): string[] {
  const lines = execFileSync('dumpe2fs', ['-h', at(image)], { stdio: 'pipe' }).toString();
  const decided =
    /^(Inode count|Inode size|Block count|Block size|Reserved block count|Total journal size|Filesystem features):/;
  return lines.split('\n').filter((line) => decided.test(line));
}

describe('an image that grows while it is not mounted', () => {
  beforeEach(() => unmountImage(at('mounted')).then(() => {}));

  async function resizeEndsWith(command: string): Promise<void> {
    await fs.writeFile(at('resize2fs'), `#!/bin/sh\n${DAMAGE}\n${command}\n`, { mode: 0o755 });
    vi.stubEnv('PATH', directory);
  }

  it.each([
    { from: 16, to: 20 },
    { from: 16, to: 130 },
    { from: 16, to: 20 * 1024 },
  ])('from $from to $to MiB is like one that was made at that size', async ({ from, to }) => {
    await makeImage(at('made'), to * MIB);
    await fs.rm(at('image'));
    await fs.writeFile(join(await mount(from), 'file'), 'kept');
    await unmountImage(at('mounted'));
    expect(await fs.readFile(join(await mount(to), 'file'), 'utf8')).toBe('kept');
    await unmountImage(at('mounted'));
    expect(problems).toEqual([]);
    expect(layoutOf('image')).toEqual(layoutOf('made'));
    execFileSync('e2fsck', ['-fn', at('image')], { stdio: 'pipe' });
  });

  it('keeps its size when an earlier release has made it, and grows beyond its room', async () => {
    await fs.rm(at('image'));
    execFileSync(
      'mkfs.ext4',
      [...'-q -b 4096 -I 256 -i 16384 -m 0'.split(' '), at('image'), '16M'],
      { stdio: 'pipe' },
    );
    await fs.writeFile(join(await mount(16), 'file'), 'kept');
    await unmountImage(at('mounted'));
    expect(await fs.stat(at('image'))).toMatchObject({ size: 16 * MIB });
    expect(hasRoomToGrow(await geometryOf(at('image')), 20 * 1024 * MIB)).toBe(false);
    expect(await fs.readFile(join(await mount(20 * 1024), 'file'), 'utf8')).toBe('kept');
    expect(await geometryOf(at('image'))).toMatchObject({
      bytes: 20 * 1024 * MIB,
      journalBytes: 128 * MIB,
    });
  });

  it('gets a journal again when it was cut off without one', async () => {
    await fs.writeFile(at('image.growing'), '');
    execFileSync('tune2fs', ['-O', '^has_journal', at('image')], { stdio: 'pipe' });
    await mount(64);
    expect(await geometryOf(at('image'))).toMatchObject({ journalBytes: 4 * MIB });
  });

  it('is repaired and grown after that was cut off', async () => {
    await resizeEndsWith('kill -KILL $$');
    await expect(mount(256)).rejects.toThrow(/did not finish/);
    vi.unstubAllEnvs();
    const folder = await mount(256);
    expect(await fs.readFile(join(folder, 'file'), 'utf8')).toBe('kept');
    expect((await fs.statfs(folder)).blocks * 4096).toBeGreaterThan(200 * MIB);
    expect(await fs.readdir(directory)).not.toContain('image.growing');
  });

  it('is mounted as it was when that fails', async () => {
    await resizeEndsWith('echo too large; exit 1');
    expect(await fs.readFile(join(await mount(256), 'file'), 'utf8')).toBe('kept');
    expect(String(problems)).toMatch(/too large/);
  });

  it('is left as it is when it was damaged before', async () => {
    execFileSync('sh', ['-c', DAMAGE, 'sh', '', at('image')], { stdio: 'pipe' });
    await expect(mount(256)).rejects.toThrow(/did not pass the check/);
  });
});
