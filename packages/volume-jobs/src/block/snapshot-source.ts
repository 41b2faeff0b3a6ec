/** The files of a snapshot, whatever the type of its volume. Those of a block volume are read out of its image, without a mount. */
import type { ClusterClient } from '@holdfast/client';
import {
  type ByteRange,
  Ext4Change,
  Ext4Image,
  Ext4Source,
  type SearchableSource,
  type SourceFile,
  VolumeSource,
} from '@holdfast/file-tree';
import {
  codeOf,
  HoldfastError,
  IMAGE_FILES,
  IMAGE_NAME,
  type InodeNumber,
  type NodeReference,
  type VolumeRecord,
} from '@holdfast/protocol';

/** A snapshot to read. */
interface SnapshotToRead {
  readonly volume: VolumeRecord;
  readonly root: NodeReference;
  readonly signal: AbortSignal;
  /** What the image of a block volume is known to have lost. Records in these ranges are not even asked for. */
  readonly lost?: readonly ByteRange[];
}

/** The files of a snapshot. They can be read until this is disposed of. */
export interface SnapshotFiles extends AsyncDisposable {
  readonly source: SearchableSource;
  /** About how many inodes a block volume has, of which its snapshot knows nothing. */
  readonly usedInodes?: () => Promise<number>;
  /** For a block volume: the same files, with what has changed since an older snapshot. Undefined when that cannot be told. */
  readonly since?: (
    older: NodeReference,
    span: Record<'from' | 'to', number>,
  ) => Promise<SearchableSource | undefined>;
}

/** Opens the files of a snapshot. Throws ESTALE when it is removed, and for a block volume CORRUPT and ENOTSUP. */
export async function openSnapshotFiles(
  client: ClusterClient,
  snapshot: SnapshotToRead,
): Promise<SnapshotFiles> {
  const { volume, root, signal, lost } = snapshot;
  const files: SourceFile[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(files.map((one) => one.close()));
  };
  const sourceAt = (at: NodeReference): VolumeSource =>
    new VolumeSource(client.fileSystem(), at, { signal, device: volume.number, isSnapshot: true });
  const stored = sourceAt(root);
  if (volume.policy.type !== 'block') return { source: stored, [Symbol.asyncDispose]: close };
  const newer = await openImage(stored, files, lost).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  if (newer === undefined) return { source: emptyAs(stored), [Symbol.asyncDispose]: close };
  const options = { top: IMAGE_FILES, deviceId: BigInt(volume.number) };
  const since: SnapshotFiles['since'] = async (olderRoot, span) => {
    const older = await openImage(sourceAt(olderRoot), files);
    if (older?.ino !== newer.ino) return undefined;
    const written = await client.snapshots.changedRanges(volume, newer.ino, span, signal);
    const change = new Ext4Change(older.image, newer.image, written);
    return new Ext4Source(newer.image, { ...options, change });
  };
  const source = new Ext4Source(newer.image, options);
  return {
    source,
    usedInodes: () => newer.image.usedInodes(),
    since,
    [Symbol.asyncDispose]: close,
  };
}

/** Undefined if the volume had never been attached to the end. The file is added to `files`, for the caller to close. */
async function openImage(
  stored: VolumeSource,
  files: SourceFile[],
  lost?: readonly ByteRange[],
): Promise<{ readonly image: Ext4Image; readonly ino: InodeNumber } | undefined> {
  const entry = await stored.find(IMAGE_NAME).catch((error: unknown) => {
    if (codeOf(error) !== 'NOT_FOUND') throw error;
  });
  if (entry === undefined) return undefined;
  const file = await stored.open(IMAGE_NAME, entry);
  files.push(file);
  const image = await Ext4Image.open(file, lost);
  const hasFiles = await Ext4Source.hasTop(image, IMAGE_FILES);
  return hasFiles ? { image, ino: Number(entry.inode) as InodeNumber } : undefined;
}

/** A tree with only a root. The stored one has the owner and mode that the volume was made with. */
function emptyAs(stored: VolumeSource): SearchableSource {
  const missing = (path: string): Promise<never> =>
    Promise.reject(new HoldfastError('NOT_FOUND', 'the volume is empty', { detail: { path } }));
  return {
    root: () => stored.root(),
    find: (path) => (path === '' ? stored.root() : missing(path)),
    list: async function* () {},
    xattrs: async () => [],
    open: missing,
  };
}
