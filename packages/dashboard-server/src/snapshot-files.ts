/** Reads the files of snapshots. It never looks at a volume's present, since that would recall the delegation of its writer. */
import type { ClusterClient } from '@holdfast/client';
import { isSafeName } from '@holdfast/file-tree';
import { HoldfastError, nameText } from '@holdfast/protocol';
import { isMatch } from '@holdfast/protocol/texts';
import { openSnapshotFiles, type SnapshotFiles } from '@holdfast/volume-jobs/block/snapshot-source';
import { presentOf, snapshotRoot } from '@holdfast/volume-jobs/snapshot-hold';

/** Entries of a directory in one answer. */
const ENTRIES_MAX = 5_000;
const READ_BYTES = 2 ** 20;

/** A place in a snapshot. */
export interface SnapshotPlace {
  readonly name: string;
  readonly snapshot: string;
  /** From its root, '' for that. Its bytes are held as latin1, since a name need not be UTF-8. */
  readonly path: string;
}

/** Throws NOT_FOUND and BAD_REQUEST. */
async function filesOf(
  client: ClusterClient,
  { name, snapshot, path }: SnapshotPlace,
  signal: AbortSignal,
): Promise<SnapshotFiles> {
  if (path !== '' && !path.split('/').every(isSafeName))
    throw new HoldfastError('BAD_REQUEST', "a path in a snapshot has no '.', '..' or empty name");
  const volume = await client.volumes.get(name, signal);
  if (volume === undefined) throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
  if (!(await client.snapshots.list(volume, signal)).some((one) => one.name === snapshot))
    throw new HoldfastError('NOT_FOUND', `volume '${name}' has no snapshot '${snapshot}'`);
  const fileSystem = client.fileSystem();
  const root = await snapshotRoot(fileSystem, presentOf(volume), snapshot);
  return openSnapshotFiles(client, { volume, root, signal });
}

/**
 * One part of the entries of a directory whose names fit a search. Parts count from 1, and have 5,000 entries in the directory's
 * own order, which never changes in a snapshot. Throws NOT_FOUND, ENOTDIR, BAD_REQUEST.
 */
export async function listDirectory(
  client: ClusterClient,
  { search = '', part = 1, ...place }: SnapshotPlace & { search?: string; part?: number },
  signal: AbortSignal,
) {
  await using files = await filesOf(client, place, signal);
  const { source } = files;
  const entry = await source.find(place.path);
  if (entry.kind !== 'directory') throw new HoldfastError('ENOTDIR', 'this is not a directory');
  const entries = [];
  let before = (part - 1) * ENTRIES_MAX;
  for await (const { name, kind, size, mtimeNs, target } of source.list(place.path, entry)) {
    if (!isMatch(search, nameText(name)) || before-- > 0) continue;
    if (entries.length === ENTRIES_MAX) return { entries, isComplete: false };
    entries.push({
      name: nameText(name),
      path: place.path === '' ? name : `${place.path}/${name}`,
      kind,
      size,
      modifiedMs: Number(mtimeNs / 1_000_000n),
      target: nameText(target),
    });
  }
  return { entries, isComplete: true };
}

async function regularFile({ source }: SnapshotFiles, path: string) {
  const entry = await source.find(path);
  if (entry.kind === 'file') return entry;
  throw new HoldfastError('BAD_REQUEST', 'only a regular file can be downloaded');
}

/** Throws what {@link readSnapshotFile} would throw before its first byte. */
export async function checkSnapshotFile(
  client: ClusterClient,
  place: SnapshotPlace,
  signal: AbortSignal,
): Promise<void> {
  await using files = await filesOf(client, place, signal);
  await regularFile(files, place.path);
}

/** Hands the bytes of a regular file to `send`, and closes it afterwards. Throws NOT_FOUND, BAD_REQUEST. */
export async function readSnapshotFile(
  client: ClusterClient,
  place: SnapshotPlace,
  signal: AbortSignal,
  send: (size: number, bytes: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<void> {
  await using files = await filesOf(client, place, signal);
  const file = await files.source.open(place.path, await regularFile(files, place.path));
  async function* bytes(): AsyncIterable<Uint8Array> {
    for (let offset = 0; offset < file.size; offset += READ_BYTES) {
      const piece = new Uint8Array(Math.min(READ_BYTES, file.size - offset));
      if ((await file.read(piece, offset)) < piece.length)
        throw new HoldfastError('CORRUPT', 'the file ends before its size');
      yield piece;
    }
  }
  try {
    await send(file.size, bytes());
  } finally {
    await file.close();
  }
}
