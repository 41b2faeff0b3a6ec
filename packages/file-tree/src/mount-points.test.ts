import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DirectoryCopyPlace } from './directory-copy-place.ts';
import { DirectorySink } from './directory-sink.ts';

const target = { name: Buffer.from('süß').toString('latin1'), overwrite: true, isDirectory: true };

let root: string;
const at = (path: string): string => join(root, path);
/** A bind mount has the device number of what is around it. */
const mount = (): unknown => execFileSync('mount', ['--bind', at('other'), at('süß/m')]);

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'holdfast-mounts-'));
  for (const path of ['other', 'süß', 'süß/m']) mkdirSync(at(path));
  writeFileSync(at('other/precious'), '');
});
afterEach(() => {
  execFileSync('find', [root, '-name', 'm', '-prune', '-exec', 'umount', '{}', ';']);
  rmSync(root, { recursive: true });
});

it('a sink removes nothing in a mount', async () => {
  mount();
  const directory = await new DirectorySink(root).root();
  await expect(directory.remove(target.name)).rejects.toThrow('unmount it');
  await directory.finish();
  expect(readdirSync(at('other'))).toEqual(['precious']);
});

it('a copy does not replace a directory that holds a mount', async () => {
  mount();
  await expect(DirectoryCopyPlace.begin(root, { target })).rejects.toThrow(at('süß/m'));
});

it('a copy removes nothing in a mount that came while it was made, nor does the next', async () => {
  const place = await DirectoryCopyPlace.begin(root, { target });
  const stage = readdirSync(root).find((name) => name.startsWith('.'));
  mkdirSync(at(`${stage}/süß`));
  mount();
  await place.publish();
  await (await DirectoryCopyPlace.begin(root, { target })).discard();
  expect(readdirSync(at('other'))).toEqual(['precious']);
});
