import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rmdir, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DirectorySink } from '@holdfast/file-tree';
import { expect, it, onTestFinished } from 'vitest';

it('replaces a file by a link where inode numbers have more than 53 bits', async () => {
  const root = await mkdtemp(join(tmpdir(), 'holdfast-inodes-'));
  onTestFinished(() => rmdir(root));
  const at = (path: string): string => join(root, path);
  const mount = (type: string, path: string, options = 'rw'): void => {
    execFileSync('mount', ['-t', type, '-o', options, type, at(path)]);
    onTestFinished(() => void execFileSync('umount', [at(path)]));
  };
  mount('tmpfs', '.');
  for (const name of ['lower', 'upper', 'work', 'both']) await mkdir(at(name));
  mount('tmpfs', 'lower');
  for (const name of ['a', 'b']) await writeFile(at(`lower/${name}`), name);
  // With xino, the highest bits of a number tell its layer.
  mount(
    'overlay',
    'both',
    `xino=on,lowerdir=${at('lower')},upperdir=${at('upper')},workdir=${at('work')}`,
  );
  expect((await stat(at('both/a'))).ino).toBeGreaterThan(Number.MAX_SAFE_INTEGER);
  const top = await new DirectorySink(at('both')).root();
  await top.link({ name: 'b' }, ['a']);
  await top.finish();
  expect(await readFile(at('both/b'), 'utf8')).toBe('a');
});
