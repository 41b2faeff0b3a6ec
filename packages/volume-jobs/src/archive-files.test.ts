import { spawnSync } from 'node:child_process';
import { chmod, chown, mkdtemp, readlink, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { importFile } from '@holdfast/archive';
import { DirectorySink } from '@holdfast/file-tree';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkReadable, outputOf, STANDARD_STREAM, writeArchive } from './archive-files.ts';

let root: string;
const at = (path: string): string => join(root, path);
const write = (path: string): Promise<void> =>
  writeArchive(at(path), Readable.from([Buffer.of(1)]));

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'holdfast-output-'));
  await writeFile(at('old'), 'old', { mode: 0o600 });
});
afterEach(() => rm(root, { recursive: true }));

it.each(['old', 'nothing'])('does not replace a symbolic link to %s', async (target) => {
  await symlink(target, at('link'));
  await expect(write('link')).rejects.toThrow('is a symbolic link');
  expect(await readlink(at('link'))).toBe(target);
});

it('keeps a private file private, and with its owner', async () => {
  if (process.geteuid?.() === 0) await chown(at('old'), 5, 6);
  const { mode, uid, gid } = await stat(at('old'));
  await write('old');
  expect(await stat(at('old'))).toMatchObject({ mode, uid, gid, size: 1 });
});

it('takes /dev/stdout for standard output', () => {
  expect(['/dev/stdout', 'stdout'].map(outputOf)).toEqual([STANDARD_STREAM, 'stdout']);
});

it('fails when the file behind standard output takes only a part of the last write', () => {
  const program = `import { writeArchive } from '${new URL('archive-files.ts', import.meta.url).href}';
    await writeArchive('-', [Buffer.alloc(5000)]);`;
  const shell = 'ulimit -f 1; exec "$0" -e "$1" > "$2"';
  const { stderr } = spawnSync('sh', ['-c', shell, process.execPath, program, at('out')], {
    env: {},
  });
  expect(String(stderr)).toContain('EFBIG');
});

it('gives the archive to nobody who has put a file of its name into a shared directory', async () => {
  await chmod(root, 0o1777);
  if (process.geteuid?.() === 0) await chown(at('old'), 5, 6);
  await write('old');
  expect((await stat(at('old'))).uid).toBe(process.geteuid?.());
});

it('imports from a fifo, which it opens only once', async () => {
  spawnSync('mkfifo', [at('fifo')]);
  await checkReadable(at('fifo'));
  const sink = new DirectorySink(await mkdtemp(at('target')));
  const { stdout: tar } = spawnSync('tar', ['-cf', '-', '-C', root, 'old']);
  const [counts] = await Promise.all([importFile(at('fifo'), sink), writeFile(at('fifo'), tar)]);
  expect(counts.bytes).toBe(3);
});

it.for([
  ['by its name', '"$device"'],
  ['as standard output', '- >"$device"'],
])('fails when a block device, given %s, cannot store the archive', ([, target], context) => {
  context.skip(process.geteuid?.() !== 0, 'only root can make a device');
  const program = `import { writeArchive } from '${new URL('archive-files.ts', import.meta.url).href}';
    await writeArchive(process.argv[1], [Buffer.alloc(65_536, 1)]);`;
  // The device is larger than the space behind it. Once it is open and detached, it goes with the process.
  const shell = `mount -t tmpfs -o size=4k tmpfs "$2" && truncate -s 1M "$2/disk" &&
    device=$(losetup -f --show "$2/disk") && exec 9<"$device" && losetup -d "$device" &&
    exec "$0" -e "$1" ${target}`;
  const { stderr } = spawnSync('unshare', [
    '-m',
    'sh',
    '-c',
    shell,
    process.execPath,
    program,
    root,
  ]);
  expect(String(stderr)).toMatch(/(EIO|ENOSPC).*fsync/);
});
