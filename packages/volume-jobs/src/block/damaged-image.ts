/** Names the files that lie in the lost parts of a block volume's image, for `holdfast fsck`. */
import type { ClusterClient } from '@holdfast/client';
import { Ext4Source, type SearchableSource, type SourceEntry } from '@holdfast/file-tree';
import {
  type CheckedVolume,
  codeOf,
  type DamagedFile,
  type FileVersion,
  type LostInImage,
} from '@holdfast/protocol';
import { withSnapshot } from '../snapshot-hold.ts';
import { openSnapshotFiles } from './snapshot-source.ts';

/** Runs work with the files of one version of the volume. */
type WithFiles = (
  version: LostInImage,
  work: (source: SearchableSource) => Promise<void>,
) => Promise<void>;

/**
 * The damaged files in the image of a block volume and its snapshots, sorted by path. The image itself stays among them if records of the
 * file system are lost, or if the damage is in no file. Any other volume's files are returned as they are. Throws outages.
 */
export async function damagedFilesIn(
  client: ClusterClient,
  { name, isTrashed, damagedFiles: images, lostInImage: versions }: CheckedVolume,
  signal: AbortSignal,
): Promise<readonly DamagedFile[]> {
  const volume = isTrashed ? undefined : await client.volumes.get(name, signal);
  if (volume === undefined || versions === undefined) return images;
  let isAllNamed = true;
  const onUnreadable = (error: unknown): void => {
    if (codeOf(error) !== 'CORRUPT') throw error;
    isAllNamed = false;
  };
  const withFiles: WithFiles = ({ snapshot, ranges: lost }, work) =>
    withSnapshot(client, { volume, ...(snapshot && { name: snapshot }) }, async ({ root }) => {
      await using files = await openSnapshotFiles(client, { volume, root, signal, lost });
      await work(files.source);
    }).catch(onUnreadable);
  const found = new Map<string, DamagedFile>();
  for (const version of versions.filter(({ ranges }) => ranges.length > 0)) {
    const { snapshot } = version;
    await withFiles(version, async (source) => {
      if (!(source instanceof Ext4Source)) return;
      for await (const file of damagedBelow(source, '', await source.root(), onUnreadable)) {
        const first = { ...file, isCurrent: snapshot === undefined, damagedSnapshots: [] };
        const known = found.get(file.path) ?? first;
        const damagedSnapshots = [...known.damagedSnapshots, ...(snapshot ? [snapshot] : [])];
        found.set(file.path, { ...known, damagedSnapshots });
      }
    });
  }
  await addGoodSnapshots(found, versions, withFiles);
  const files = [...found.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
  return isAllNamed && files.length > 0 ? files : [...files, ...images];
}

async function* damagedBelow(
  source: Ext4Source,
  path: string,
  entry: SourceEntry,
  onUnreadable: (error: unknown) => void,
): AsyncGenerator<FileVersion & { readonly lostBytes: number }> {
  try {
    const lostBytes = entry.kind === 'file' ? await source.lostBytes(entry) : 0;
    if (lostBytes > 0) yield { ...versionOf(path, entry), lostBytes };
    if (entry.kind !== 'directory') return;
    for await (const one of source.list(path, entry))
      yield* damagedBelow(
        source,
        path === '' ? one.name : `${path}/${one.name}`,
        one,
        onUnreadable,
      );
  } catch (error) {
    onUnreadable(error);
  }
}

/** Gives each file the newest snapshot that has an undamaged file at its path. */
async function addGoodSnapshots(
  found: Map<string, DamagedFile>,
  versions: readonly LostInImage[],
  withFiles: WithFiles,
): Promise<void> {
  for (const version of versions) {
    const { snapshot: name } = version;
    if (name === undefined) continue;
    const open = [...found.values()].filter(
      (file) => file.goodSnapshot === undefined && !file.damagedSnapshots.includes(name),
    );
    if (open.length === 0) continue;
    await withFiles(version, async (source) => {
      for (const file of open) {
        const entry = await source.find(file.path).catch((error: unknown) => {
          if (codeOf(error) !== 'NOT_FOUND' && codeOf(error) !== 'ENOTDIR') throw error;
        });
        if (entry?.kind !== 'file' || !(source instanceof Ext4Source)) continue;
        if ((await source.lostBytes(entry)) > 0) continue;
        found.set(file.path, { ...file, goodSnapshot: { name, ...versionOf(file.path, entry) } });
      }
    });
  }
}

function versionOf(path: string, { size, mtimeNs }: SourceEntry): FileVersion {
  return { path, size, mtimeNs: String(mtimeNs) };
}
