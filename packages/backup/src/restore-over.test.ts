import {
  link,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  utimes,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DirectorySink, DirectorySource, DrySink } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { backup } from './backup.ts';
import { initRepository, type Repository } from './repository/repository.ts';
import { type RestoreOptions, restore } from './restore.ts';
import { quickSurroundings } from './testing/quick-surroundings.ts';
import { PathFilter } from './tree/patterns.ts';

/** More than the longest blob. */
const LARGE = Buffer.alloc(9 * 1024 * 1024, 'then');

let root: string;
let repository: Repository;
const at = (path: string): string => join(root, path);

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'holdfast-over-'));
  for (const name of ['from', 'to']) await mkdir(at(name));
  repository = await initRepository({
    store: new DirectoryStore(at('repository')),
    password: 'secret',
    cost: { N: 1024, r: 8, p: 1 },
    surroundings: quickSurroundings(),
  });
});
afterEach(() => rm(root, { recursive: true, force: true }));

async function backUp(rules: Partial<RestoreOptions> = {}): Promise<RestoreOptions> {
  const source = new DirectorySource(at('from'));
  const { snapshot } = await backup(repository, { source, path: '/v' });
  return { snapshot, path: '/v', sink: new DirectorySink(at('to')), ...rules };
}

/** Ends a restore after its first blob, and does it again. */
async function stopAndGoOn(options: RestoreOptions): Promise<void> {
  const onProgress = (): void => {
    throw new Error('stopped');
  };
  await expect(restore(repository, { ...options, onProgress })).rejects.toThrow('stopped');
  await restore(repository, options);
}

it.each(['never', 'if-newer'] as const)(
  '%s does not keep half a file of its own',
  async (overwrite) => {
    await writeFile(at('from/a'), LARGE);
    if (overwrite === 'if-newer') {
      await writeFile(at('to/a'), 'older');
      await utimes(at('to/a'), 1, 1);
    }
    await stopAndGoOn(await backUp({ overwrite }));
    expect(LARGE.equals(await readFile(at('to/a')))).toBe(true);
    expect(await readdir(at('to'))).toEqual(['a']);
  },
);

it.each([1, 2])(
  'leaves a file with %i names as it is when its backup is damaged',
  async (names) => {
    await writeFile(at('from/a'), LARGE);
    await backUp();
    const old = new Set<string>();
    for await (const { key } of repository.store.list('data/')) old.add(key);
    await writeFile(at('from/a'), crypto.getRandomValues(new Uint8Array(20_000)), { flag: 'a' });
    const options = await backUp({ onProblem() {} });
    for await (const { key, bytes } of repository.store.list('data/')) {
      const hasTheEnd = !old.has(key) && bytes > 20_000;
      if (hasTheEnd) await rm(at(`repository/${key}`));
    }
    await writeFile(at('to/a'), 'now');
    if (names > 1) await link(at('to/a'), at('elsewhere'));
    expect(await restore(repository, options)).toMatchObject({ problems: 1 });
    expect(await readdir(at('to'))).toEqual(['a']);
    expect((await readFile(at('to/a'), 'utf8')).slice(0, 9)).toBe('now');
  },
);

it('gives a directory that leads to what is included its mode, also after a stop', async () => {
  await mkdir(at('from/way'), 0o750);
  await writeFile(at('from/way/a'), 'a');
  await stopAndGoOn(await backUp({ filter: new PathFilter({ include: ['a'] }) }));
  expect((await stat(at('to/way'))).mode & 0o777).toBe(0o750);
});

it('counts a directory in the way as removed in an exact dry run', async () => {
  await writeFile(at('from/a'), 'a');
  await mkdir(at('to/a'));
  const sink = new DrySink(new DirectorySink(at('to')));
  const options = await backUp({ sink, isExact: true, isDryRun: true });
  expect(await restore(repository, options)).toMatchObject({ files: 1, removed: 1 });
});

it('names what is in the way in its own letters', async () => {
  await writeFile(at('from/süß'), 'a');
  await mkdir(at('to/süß'));
  const options = await backUp();
  for (const sink of [options.sink, new DrySink(options.sink)])
    await expect(restore(repository, { ...options, sink })).rejects.toThrow('where süß belongs');
  await expect(new DirectorySink(at('from/süß/below')).root()).rejects.toThrow('süß/below:');
});

it.each([
  ['if-changed', true],
  ['never', false],
] as const)('%s replaces a file on the way to what is included: %s', async (overwrite, does) => {
  await mkdir(at('from/way'));
  await writeFile(at('from/way/a'), 'a');
  await writeFile(at('to/way'), 'a file');
  const options = await backUp({ overwrite, filter: new PathFilter({ include: ['a'] }) });
  expect(await restore(repository, options)).toMatchObject({ files: does ? 1 : 0 });
  expect((await stat(at('to/way'))).isDirectory()).toBe(does);
});
