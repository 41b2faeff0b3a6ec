import { mkdir, mkdtemp, open, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DirectorySink, DirectorySource } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { type BackupOptions, backup } from './backup.ts';
import { BACKUP_LIMITS } from './limits.ts';
import { PackWriter } from './repository/pack-writer.ts';
import { initRepository, type Repository } from './repository/repository.ts';
import { restore } from './restore.ts';
import { quickSurroundings } from './testing/quick-surroundings.ts';

const MIB = 1024 * 1024;
const TURN_BYTES = BACKUP_LIMITS.turnBlobs * BACKUP_LIMITS.chunkBytesMax;

let root: string;
let repository: Repository;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'holdfast-holes-'));
  repository = await initRepository({
    store: new DirectoryStore(join(root, 'repository')),
    password: 'secret',
    cost: { N: 1024, r: 8, p: 1 },
    surroundings: quickSurroundings(),
  });
});
afterEach(async () => {
  vi.restoreAllMocks();
  await rm(root, { recursive: true, force: true });
});

/** Makes the file `f` in a new folder. */
async function make(folder: string, size: number, parts: [number, Buffer][] = []): Promise<void> {
  await mkdir(join(root, folder));
  await using file = await open(join(root, folder, 'f'), 'w');
  for (const [offset, bytes] of parts) await file.write(bytes, 0, bytes.length, offset);
  await file.truncate(size);
}

function backUp(more: Partial<BackupOptions> = {}) {
  return backup(repository, {
    source: new DirectorySource(join(root, 'source')),
    path: '/',
    ...more,
  });
}

/** Notes the most bytes that were done without a turn of the event loop. */
function watchTurns() {
  let from: number | undefined;
  const watch = {
    mostBytes: 0,
    onProgress: ({ bytesDone }: { bytesDone: number }): void => {
      if (from === undefined)
        setImmediate(() => {
          from = undefined;
        });
      from ??= bytesDone;
      watch.mostBytes = Math.max(watch.mostBytes, bytesDone - from);
    },
  };
  return watch;
}

it('a backup of a long hole makes its zeros once, and lets other work run', async () => {
  await make('source', 3 * TURN_BYTES);
  const added = vi.spyOn(PackWriter.prototype, 'addKnown');
  const watch = watchTurns();
  await backUp(watch);
  expect(added.mock.calls.filter(([type]) => type === 'data').length).toBe(1);
  expect(watch.mostBytes).toBeLessThanOrEqual(TURN_BYTES);
});

it('a backup names a file that is too long for a tree', async () => {
  await make('source', 0);
  const source = new DirectorySource(join(root, 'source'));
  const entry = await source.root();
  vi.spyOn(source, 'list').mockImplementation(async function* () {
    yield { ...entry, name: 'f', kind: 'file' as const, size: 2 ** 50 }; // more than ext4 takes
  });
  await expect(backUp({ source })).rejects.toThrow('"f" has more than 30 TiB');
});

it('a restore of a long hole lets other work run', async () => {
  await make('source', 3 * TURN_BYTES);
  const { snapshot } = await backUp();
  const watch = watchTurns();
  await restore(repository, { snapshot, sink: new DirectorySink(join(root, 'target')), ...watch });
  expect(watch.mostBytes).toBeLessThanOrEqual(TURN_BYTES);
});

it.each([
  ['nothing', undefined],
  ['an empty file', 0],
  ['a shorter file', MIB + 5],
  ['a longer file', 13 * MIB],
])('a restore over %s keeps holes', async (_, oldSize) => {
  const block = Buffer.alloc(4096, 1);
  await make(
    'source',
    12 * MIB,
    [0.5, 1, 2, 7].map((at) => [at * MIB, block]),
  );
  if (oldSize !== undefined) await make('target', oldSize, [[0, Buffer.alloc(oldSize, 2)]]);
  const { snapshot } = await backUp();
  const sink = new DirectorySink(join(root, 'target'));
  expect(await restore(repository, { snapshot, sink })).toMatchObject({ bytesWritten: 4 * 4096 });
  const target = join(root, 'target', 'f');
  expect((await readFile(target)).equals(await readFile(join(root, 'source', 'f')))).toBe(true);
  expect((await stat(target)).blocks * 512).toBeLessThan(MIB / 2);
});
