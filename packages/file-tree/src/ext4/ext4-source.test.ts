import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { Ext4Image } from './ext4-image.ts';
import { Ext4Source } from './ext4-source.ts';

// test/posix/ext4-images.test.ts compares the reader with the kernel. These images need no root.
let directory: string;
let image: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ext4-'));
  image = join(directory, 'image');
  mkdirSync(join(directory, 'root/files'), { recursive: true });
  writeFileSync(join(directory, 'root/files/hello'), 'hello');
});
afterEach(() => rmSync(directory, { recursive: true }));

function make(...options: readonly string[]): void {
  const args = ['-q', '-t', 'ext4', '-b4096', '-I256', '-d', join(directory, 'root'), ...options];
  execFileSync('/sbin/mke2fs', [...args, image, '16M'], { stdio: 'pipe' });
}

async function opened(): Promise<Ext4Source> {
  const handle = await open(image);
  onTestFinished(() => handle.close());
  const read = async (into: Uint8Array, at: number): Promise<number> =>
    (await handle.read(into, 0, into.length, at)).bytesRead;
  return new Ext4Source(await Ext4Image.open({ read }), { top: 'files', deviceId: 1n });
}

it('finds a file, and tells what is missing from what is no directory', async () => {
  make();
  const source = await opened();
  expect(await source.find('hello')).toMatchObject({ kind: 'file', size: 5, mayHaveChanged: true });
  await expect(source.find('nothing')).rejects.toMatchObject({ code: 'NOT_FOUND' });
  await expect(source.find('hello/below')).rejects.toMatchObject({ code: 'ENOTDIR' });
});

it.each(['inline_data', 'ea_inode', 'bigalloc'])(
  'refuses a file system with %s',
  async (feature) => {
    make('-O', feature);
    await expect(opened()).rejects.toMatchObject({ code: 'ENOTSUP' });
  },
);

it('refuses what is no file system', async () => {
  writeFileSync(image, randomBytes(8192));
  await expect(opened()).rejects.toMatchObject({ code: 'CORRUPT' });
});

it('takes a name whose inode is unused for damage, and not for a file that was removed', async () => {
  make();
  execFileSync('/sbin/debugfs', ['-w', '-R', 'clri files/hello', image], { stdio: 'pipe' });
  await expect((await opened()).find('hello')).rejects.toMatchObject({ code: 'CORRUPT' });
});
