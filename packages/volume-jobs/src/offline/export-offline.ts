/** Writes the archive of a volume from the directories of stopped peers. */
import { type ArchiveCounts, exportTree } from '@holdfast/archive';
import {
  type ByteRange,
  Ext4Image,
  Ext4Source,
  type SourceEntry,
  type SourceFile,
  type TreeSource,
  VolumeSource,
  type Xattr,
} from '@holdfast/file-tree';
import {
  bytesText,
  codeOf,
  describeFailure,
  HoldfastError,
  IMAGE_FILES,
  IMAGE_NAME,
  type InodeNumber,
  ROOT_INODE,
  ROOT_VOLUME,
} from '@holdfast/protocol';
import { writeArchive } from '../archive-files.ts';
import type { ExportRequest, TransferReport } from '../archive-volume.ts';
import { isIncomplete } from '../snapshot-hold.ts';
import { whyStopped } from '../why-stopped.ts';
import { fileSystemOf, lostRangesOf, type OfflineVolume } from './offline-volume.ts';

/** Something that is not in the archive, or not whole. */
export interface UnreadableEntry {
  /** Below the volume's root, without a leading slash; latin1, one character a byte. */
  readonly path: string;
  /** For people. */
  readonly reason: string;
}

/** What is exported, and where to. */
export interface OfflineExportRequest extends Omit<ExportRequest, 'name'> {
  /** Whether a file that has lost bytes is archived with zeros in their place, or left out. */
  readonly keepsDamaged: boolean;
  /** Whether the files in the volume's image are archived. Only the registry knows a volume's type, so the user has to tell. */
  readonly isBlock: boolean;
}

/** What an offline export has written, and what it could not. */
export interface OfflineExport {
  readonly counts: ArchiveCounts;
  /** Sorted by path. */
  readonly unreadable: readonly UnreadableEntry[];
  /** An import, a restore or a receive had not finished filling the volume. */
  readonly wasBeingFilled: boolean;
  /** The archive has nothing but a file with the name of a block volume's image. */
  readonly mayBeImage: boolean;
}

/**
 * Writes the same archive as `exportVolume`, except for what cannot be read. Each file is read
 * twice, because its header is written only once it is known to be whole. Throws CORRUPT if not
 * even the root can be read, BAD_REQUEST if it has no image although it `isBlock`, and as `writeArchive`.
 */
export async function exportOffline(
  volume: OfflineVolume,
  { output, format, sparse, keepsDamaged, isBlock }: OfflineExportRequest,
  { onProgress, onWarning, signal }: TransferReport,
): Promise<OfflineExport> {
  const stored = new VolumeSource(fileSystemOf(volume), ROOT, { signal });
  const lostIn: FindLost = ({ inode, size }) =>
    lostRangesOf(volume, { ino: Number(inode) as InodeNumber, size }, signal);
  const tree = isBlock ? await treeInImage(stored, lostIn) : storedTree(stored, lostIn);
  const source = new ReadablePart(tree, keepsDamaged);
  const { bytes, counts } = exportTree(source, {
    format,
    sparse,
    onProgress,
    // The archive takes what is left out for removed.
    onWarning: (path, text) => {
      if (!source.unreadable.has(path)) onWarning(path, text);
    },
    signal,
  });
  try {
    await writeArchive(output, bytes);
  } catch (error) {
    throw whyStopped(error, signal);
  }
  const unreadable = [...source.unreadable]
    .map(([path, reason]) => ({ path, reason }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
  const wasBeingFilled = await isIncomplete(fileSystemOf(volume), ROOT).catch(() => false);
  const mayBeImage = !isBlock && (await hasOnlyImage(stored).catch(() => false));
  return { counts, unreadable, wasBeingFilled, mayBeImage };
}

/** An archive does not show the volume's number. */
const ROOT = { volume: ROOT_VOLUME, ino: ROOT_INODE };

type FindLost = (file: SourceEntry) => Promise<ByteRange[]>;

/** A tree whose files read as zeros where they have lost bytes. */
interface DamagedTree {
  readonly source: TreeSource;
  readonly lostBytes: (file: SourceEntry) => Promise<number>;
}

function storedTree(source: VolumeSource, lostIn: FindLost): DamagedTree {
  const lostBytes = async (file: SourceEntry): Promise<number> =>
    (await lostIn(file)).reduce((sum, { length }) => sum + length, 0);
  return { source, lostBytes };
}

/** An offline file needs no closing. */
async function treeInImage(stored: VolumeSource, lostIn: FindLost): Promise<DamagedTree> {
  const entry = await stored.find(IMAGE_NAME).catch((error: unknown) => {
    if (codeOf(error) !== 'NOT_FOUND') throw error;
  });
  if (entry?.kind !== 'file')
    throw new HoldfastError(
      'BAD_REQUEST',
      'the volume has no image: it is a file volume, or has never been attached; leave out --type',
    );
  try {
    const image = await Ext4Image.open(await stored.open(IMAGE_NAME, entry), await lostIn(entry));
    const source = new Ext4Source(image, { top: IMAGE_FILES, deviceId: 0n });
    await source.root();
    return { source, lostBytes: (file) => source.lostBytes(file) };
  } catch (cause) {
    if (codeOf(cause) !== 'CORRUPT') throw cause;
    const advice =
      'export its image with --keep-damaged and without --type, and run e2fsck on that';
    throw new HoldfastError('CORRUPT', `${describeFailure(cause)}; ${advice}`, { cause });
  }
}

async function hasOnlyImage(stored: VolumeSource): Promise<boolean> {
  let isFound = false;
  for await (const { name, kind } of stored.list('', await stored.root())) {
    if (name !== IMAGE_NAME || kind !== 'file') return false;
    isFound = true;
  }
  return isFound;
}

/** The tree of a volume without what cannot be read, which it notes. */
class ReadablePart implements TreeSource {
  /** Reasons by path. */
  readonly unreadable = new Map<string, string>();
  readonly #all: TreeSource;
  readonly #lostBytes: DamagedTree['lostBytes'];
  readonly #keepsDamaged: boolean;

  constructor({ source, lostBytes }: DamagedTree, keepsDamaged: boolean) {
    this.#all = source;
    this.#lostBytes = lostBytes;
    this.#keepsDamaged = keepsDamaged;
  }

  root(): Promise<SourceEntry> {
    return this.#all.root();
  }

  async *list(path: string, entry: SourceEntry): AsyncIterable<SourceEntry> {
    try {
      yield* this.#all.list(path, entry);
    } catch (error) {
      this.#noteDamage(path, 'some of its entries are missing', error);
    }
  }

  xattrs(path: string, entry: SourceEntry): Promise<readonly Xattr[]> {
    return this.#all.xattrs(path, entry).catch((error: unknown) => {
      this.#noteDamage(path, 'its extended attributes and ACLs are missing', error);
      return [];
    });
  }

  async open(path: string, entry: SourceEntry): Promise<SourceFile> {
    const lost = await this.#lostBytes(entry).catch((error: unknown) => {
      this.#noteDamage(path, 'left out', error);
      throw new HoldfastError('NOT_FOUND');
    });
    if (lost === 0) return this.#all.open(path, entry);
    const what = `${bytesText(lost)} of ${bytesText(entry.size)} are damaged or in none of the directories`;
    this.unreadable.set(path, `${this.#keepsDamaged ? 'filled with zeros' : 'left out'}: ${what}`);
    if (this.#keepsDamaged) return this.#all.open(path, entry);
    throw new HoldfastError('NOT_FOUND');
  }

  /** Rethrows what is no damage. Nothing changes meanwhile, so a missing record is damage too. */
  #noteDamage(path: string, consequence: string, error: unknown): void {
    if (codeOf(error) !== 'CORRUPT' && codeOf(error) !== 'NOT_FOUND' && codeOf(error) !== 'ESTALE')
      throw error;
    this.unreadable.set(path, `${consequence}: ${describeFailure(error)}`);
  }
}
