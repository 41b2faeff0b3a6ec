/** What a repository costs after many small backups. */
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DirectorySource } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { backup } from '../backup.ts';
import { BACKUP_LIMITS } from '../limits.ts';
import { quickSurroundings } from '../testing/quick-surroundings.ts';
import { BlobReader } from './blob-reader.ts';
import { loadIndex } from './load-index.ts';
import { prune } from './prune.ts';
import { initRepository, type Repository } from './repository.ts';
import { findSnapshot } from './snapshots.ts';
import { verify } from './verify.ts';
import { isWholeParent } from './whole-parent.ts';

const [DAYS, FILES, FILE_BYTES] = [20, 10, 1_000];

let root: string;
let repository: Repository;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'holdfast-many-backups-'));
  repository = await initRepository({
    store: new DirectoryStore(join(root, 'repository')),
    password: 'secret',
    cost: { N: 1024, r: 8, p: 1 },
    surroundings: quickSurroundings(),
  });
  await mkdir(join(root, 'source'));
  for (let day = 0; day < DAYS; day++) {
    for (let file = 0; file < FILES; file++)
      await writeFile(join(root, 'source', `${file}-${day}`), randomBytes(FILE_BYTES));
    await backup(repository, { source: new DirectorySource(join(root, 'source')), path: '/v' });
  }
});
afterEach(() => rm(root, { recursive: true, force: true }));

it('does not fetch a window for each file when they lie in more packs than it keeps', async () => {
  const limits = { ...BACKUP_LIMITS };
  onTestFinished(() => void Object.assign(BACKUP_LIMITS, limits));
  Object.assign(BACKUP_LIMITS, { windowCacheBytes: 5 * FILES * FILE_BYTES });
  const index = await loadIndex(repository);
  const reader = new BlobReader(repository, index);
  const data = [...index.entries()].filter(({ type }) => type === 'data');
  for (const { id } of data.sort((a, b) => a.offset - b.offset)) await reader.read(id, 'data');
  expect(reader.fetchedBytes).toBeLessThan(3 * DAYS * FILES * FILE_BYTES);
});

it('reads the trees of a parent only when its index files are gone, and then builds on it', async () => {
  const parent = await findSnapshot(repository, 'latest');
  const read = vi.spyOn(BlobReader.prototype, 'readTree');
  onTestFinished(() => read.mockRestore());
  const isWhole = async (): Promise<boolean> =>
    isWholeParent(repository, await loadIndex(repository), parent, new AbortController().signal);
  expect([await isWhole(), read.mock.calls.length]).toEqual([true, 0]);
  await prune(repository);
  read.mockClear();
  expect([await isWhole(), read.mock.calls.length]).toEqual([true, 2]);
});

it('has its indexes merged by a prune that frees nothing', async () => {
  expect(await prune(repository)).toMatchObject({ packsRemoved: 0, packsRewritten: 0 });
  expect(await repository.ids('index')).toHaveLength(1);
  expect(await verify(repository, { readData: 'all' })).toMatchObject({ problems: [] });
});
