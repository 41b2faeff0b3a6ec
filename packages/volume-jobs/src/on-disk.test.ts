import { readdirSync } from 'node:fs';
import {
  chmod,
  chown,
  type FileHandle,
  mkdir,
  mkdtemp,
  open,
  rm,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { backup, initRepository } from '@holdfast/backup';
import { DirectorySource, syncFileSystem } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { writeArchive } from './archive-files.ts';
import { restoreToDirectory } from './backup/backup-volume.ts';

vi.mock(import('@holdfast/file-tree'), async (original) => ({
  ...(await original()),
  syncFileSystem: vi.fn<typeof syncFileSystem>(),
}));

const NOBODY = 65_534;

let root: string;
/** The names in the directory when it was synced. */
let synced: string[];
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'holdfast-on-disk-'));
  synced = [];
});
afterEach(async () => {
  vi.restoreAllMocks();
  await rm(root, { recursive: true, force: true });
});

it('has an archive on disk before it gets its name, and then the name', async () => {
  const handle = await open(root, 'r');
  await handle.close();
  const handles = Object.getPrototypeOf(handle) as FileHandle;
  vi.spyOn(handles, 'sync').mockImplementation(async function (this: FileHandle) {
    const stats = await this.stat();
    synced.push(`${stats.isFile() ? `${stats.size} byte` : 'name'} of ${readdirSync(root).join()}`);
  });
  await writeArchive(join(root, 'a.tar'), Readable.from([Buffer.of(1)]));
  expect(synced).toEqual([`1 byte of a.tar.part-${process.pid}`, 'name of a.tar']);
});

it.each(['755', '311'])(
  'has a directory on disk when it is restored with mode %s',
  async (mode) => {
    if (process.geteuid?.() === 0) {
      await chown(root, NOBODY, 0);
      process.seteuid?.(NOBODY);
      onTestFinished(() => process.seteuid?.(0));
    }
    const [from, directory] = [join(root, 'from'), join(root, 'to')];
    await mkdir(from);
    await writeFile(join(from, 'file'), 'content');
    const store = new DirectoryStore(join(root, 'repository'));
    const repository = await initRepository({
      store,
      password: 'secret',
      cost: { N: 1024, r: 8, p: 1 },
    });
    const source = new DirectorySource(from);
    const entry = { ...(await source.root()), mode: Number.parseInt(mode, 8) };
    vi.spyOn(source, 'root').mockResolvedValue(entry);
    const { snapshot } = await backup(repository, { source, path: '/v' });
    vi.mocked(syncFileSystem).mockImplementation(async () => {
      await chmod(directory, 0o700);
      synced = readdirSync(directory);
    });
    const { signal } = new AbortController();
    const report = { onExpected() {}, onProgress() {}, onWarning() {}, signal };
    await restoreToDirectory(
      repository,
      { snapshot, directory, isExact: false, lockWaitMs: 0 },
      report,
    );
    expect(synced).toEqual(['file']);
  },
);
