import { createHash, hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

/** The regular files of some trees at one moment. */
export interface FileList {
  /** Relative to the root of the trees. */
  readonly paths: readonly string[];
  readonly bytes: number;
}

/** What was copied: the SHA-256 of each file, by its path. All of it must still be there after a disaster. */
export type Manifest = ReadonlyMap<string, string>;

/** Told how many of how many are done. */
export type CopyProgress = (done: number, total: number) => void;

/** Lists the regular files of trees below `root` (relative paths). */
export async function listFiles(root: string, trees: readonly string[]): Promise<FileList> {
  const paths: string[] = [];
  for (const tree of trees) {
    const entries = await readdir(join(root, tree), { recursive: true, withFileTypes: true });
    for (const entry of entries) {
      if (entry.isFile()) paths.push(join(entry.parentPath, entry.name).slice(root.length + 1));
    }
  }
  const found = await inParallel(8, paths, (path) => unlessGone(stat(join(root, path))));
  return { paths, bytes: found.reduce((sum, file) => sum + (file?.size ?? 0), 0) };
}

/**
 * Copies the files, `width` at a time, with their permissions. The source may change meanwhile, as when packages are
 * installed: so the checksums are those of the bytes that were written, and files that are gone are left out.
 */
export async function copyTree(
  root: string,
  target: string,
  { paths }: FileList,
  width: number,
  progress: CopyProgress,
): Promise<Manifest> {
  await mkdir(target, { recursive: true });
  for (const level of foldersByDepth(paths)) {
    await inParallel(width, level, async (folder) => {
      await mkdir(join(target, folder));
    });
  }
  // The kernel makes one name of a directory at a time: neighbours in time should not be neighbours.
  const scattered = paths
    .map((path) => ({ path, order: hash('sha256', path) }))
    .sort((a, b) => (a.order < b.order ? -1 : 1));
  const manifest = new Map<string, string>();
  let done = 0;
  await inParallel(width, scattered, async ({ path }) => {
    const source = join(root, path);
    const file = await unlessGone(Promise.all([readFile(source), stat(source)]));
    if (file !== undefined) {
      const [content, { mode }] = file;
      await writeFile(join(target, path), content, { mode: mode & 0o777 });
      manifest.set(path, hash('sha256', content));
    }
    progress(++done, paths.length);
  });
  return manifest;
}

function unlessGone<T>(reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return undefined;
  });
}

/** Every folder of these files, those of one depth together, parents first. */
function foldersByDepth(paths: readonly string[]): string[][] {
  const folders = new Set<string>();
  for (const path of paths) {
    for (let folder = dirname(path); folder !== '.'; folder = dirname(folder)) folders.add(folder);
  }
  const levels: string[][] = [];
  for (const folder of folders) {
    const depth = folder.split('/').length - 1;
    levels[depth] = [...(levels[depth] ?? []), folder];
  }
  return levels;
}

/** Reads every file back and compares; answers the paths that differ or cannot be read. */
export async function verifyTree(
  target: string,
  manifest: Manifest,
  progress: CopyProgress,
): Promise<string[]> {
  let done = 0;
  const wrong = await inParallel(16, [...manifest], async ([path, sha256]) => {
    const found = await checksum(join(target, path)).catch((error: Error) => error.message);
    progress(++done, manifest.size);
    return found === sha256 ? undefined : `${path}: ${found}`;
  });
  return wrong.filter((path) => path !== undefined);
}

/** Appends a line to each of some files, as a heartbeat. */
export async function appendLines(directory: string, count: number): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (let i = 0; i < count; i++)
    await appendFile(join(directory, `note-${i}`), `written at ${new Date().toISOString()}\n`);
}

/** Files up to so many bytes are read at once, larger ones part by part. */
const WHOLE_BYTES_MAX = 4 * 2 ** 20;

async function checksum(path: string): Promise<string> {
  const { size } = await stat(path);
  if (size <= WHOLE_BYTES_MAX) return hash('sha256', await readFile(path));
  const digest = createHash('sha256');
  for await (const part of createReadStream(path, { highWaterMark: 2 ** 20 }))
    digest.update(part as Buffer);
  return digest.digest('hex');
}

async function inParallel<T, R>(
  width: number,
  items: readonly T[],
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < items.length) {
      const index = next++;
      results[index] = await work(items[index] as T);
    }
  };
  await Promise.all(Array.from({ length: width }, worker));
  return results;
}
