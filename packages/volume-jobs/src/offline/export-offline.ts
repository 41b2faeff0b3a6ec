/** Writes the archive of a volume from the directories of stopped peers. */
import { type ArchiveCounts, exportTree } from '@holdfast/archive';
import {
  bytesText,
  codeOf,
  describeFailure,
  HoldfastError,
  type InodeNumber,
  ROOT_INODE,
  ROOT_VOLUME,
} from '@holdfast/protocol';
import {
  type SourceEntry,
  type SourceFile,
  type TreeSource,
  VolumeSource,
  type Xattr,
} from '@holdfast/tree';
import { writeArchive } from '../archive-files.ts';
import type { ExportRequest, TransferReport } from '../archive-volume.ts';
import { isIncomplete } from '../snapshot-hold.ts';
import { whyStopped } from '../why-stopped.ts';
import { fileSystemOf, lostBytesOf, type OfflineVolume } from './offline-volume.ts';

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
}

/** What an offline export has written, and what it could not. */
export interface OfflineExport {
  readonly counts: ArchiveCounts;
  /** Sorted by path. */
  readonly unreadable: readonly UnreadableEntry[];
  /** An import, a restore or a receive had not finished filling the volume. */
  readonly wasBeingFilled: boolean;
}

/**
 * Writes the same archive as `exportVolume`, except for what cannot be read. Each file is read
 * twice, because its header is written only once it is known to be whole. Throws CORRUPT if not
 * even the root can be read, and as `writeArchive`.
 */
export async function exportOffline(
  volume: OfflineVolume,
  { output, format, sparse, keepsDamaged }: OfflineExportRequest,
  { onProgress, onWarning, signal }: TransferReport,
): Promise<OfflineExport> {
  const source = new ReadablePart(volume, keepsDamaged, signal);
  const { bytes, counts } = exportTree(source, {
    format,
    sparse,
    onProgress,
    // The archive takes what is left out for removed.
    onWarning: (path, text) => void (source.unreadable.has(path) || onWarning(path, text)),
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
  return { counts, unreadable, wasBeingFilled };
}

/** An archive does not show the volume's number. */
const ROOT = { volume: ROOT_VOLUME, ino: ROOT_INODE };

/** The tree of a volume without what cannot be read, which it notes. */
class ReadablePart implements TreeSource {
  /** Reasons by path. */
  readonly unreadable = new Map<string, string>();
  readonly #volume: OfflineVolume;
  readonly #all: VolumeSource;
  readonly #keepsDamaged: boolean;
  readonly #signal: AbortSignal;

  constructor(volume: OfflineVolume, keepsDamaged: boolean, signal: AbortSignal) {
    this.#volume = volume;
    this.#all = new VolumeSource(fileSystemOf(volume), ROOT, { signal });
    this.#keepsDamaged = keepsDamaged;
    this.#signal = signal;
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
    const file = { ino: Number(entry.inode) as InodeNumber, size: entry.size };
    const lost = await lostBytesOf(this.#volume, file, this.#signal).catch((error: unknown) => {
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
