/** Images that are mounted after a growth has gone wrong, or that somebody else has made. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { mountImage, unmountImage } from '../../packages/attachment/src/image/image.ts';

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

describe('an image that grows while it is not mounted', () => {
  beforeEach(() => unmountImage(at('mounted')).then(() => {}));

  async function resizeEndsWith(command: string): Promise<void> {
    await fs.writeFile(at('resize2fs'), `#!/bin/sh\n${DAMAGE}\n${command}\n`, { mode: 0o755 });
    vi.stubEnv('PATH', directory);
  }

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
