/** Exports volumes to archives and imports them, without a mount. */
import {
  type ArchiveCounts,
  type ArchiveFormat,
  exportTree,
  type ImportOptions,
  importFile,
  importTree,
} from '@holdfast/archive';
import type { ClusterClient } from '@holdfast/client';
import { HoldfastError, parseSnapshotName, type VolumePolicy } from '@holdfast/protocol';
import { STANDARD_STREAM, standardInput, writeArchive } from './archive-files.ts';
import type { OnThisHost } from './block/image-files.ts';
import { openSnapshotFiles } from './block/snapshot-source.ts';
import { fillVolume } from './fill-volume.ts';
import { withSnapshot } from './snapshot-hold.ts';
import { whyStopped } from './why-stopped.ts';

/** What a transfer tells while it goes on. */
export interface TransferReport {
  readonly onProgress: (counts: ArchiveCounts) => void;
  readonly onWarning: (path: string, text: string) => void;
  readonly signal: AbortSignal;
}

/** What is exported, and where to. */
export interface ExportRequest {
  /** VOLUME, as it is now, or VOLUME@SNAPSHOT. */
  readonly name: string;
  /** A path, or `-`. */
  readonly output: string;
  readonly format: ArchiveFormat;
  /** Whether a tar archive keeps holes; else they become zeros. */
  readonly sparse?: boolean;
}

/**
 * Writes a volume's content, as it was at one moment, into an archive: that of the snapshot that is
 * named, else of one that is made for it and removed behind it. BAD_REQUEST, NOT_FOUND.
 */
export async function exportVolume(
  client: ClusterClient,
  { name, output, format, sparse }: ExportRequest,
  { onProgress, onWarning, signal }: TransferReport,
): Promise<ArchiveCounts> {
  const wanted = parseSnapshotName(name);
  const volume = await client.volumes.get(wanted.volume);
  if (volume === undefined)
    throw new HoldfastError('NOT_FOUND', `there is no volume '${wanted.volume}'`);
  const of = { volume, ...(wanted.name === undefined ? {} : { name: wanted.name }) };
  try {
    return await withSnapshot(client, of, async ({ root }) => {
      await using files = await openSnapshotFiles(client, { volume, root, signal });
      const { bytes, counts } = exportTree(files.source, {
        format,
        sparse,
        onProgress,
        onWarning,
        signal,
      });
      await writeArchive(output, bytes);
      return counts;
    });
  } catch (error) {
    throw whyStopped(error, signal);
  }
}

/** What is imported, and into what. */
export interface ImportRequest
  extends OnThisHost,
    Pick<ImportOptions, 'format' | 'limits' | 'stripComponents' | 'codePage'> {
  readonly name: string;
  /** A path, or `-`. */
  readonly input: string;
  /** Of the volume if it is made. */
  readonly policy: Partial<VolumePolicy>;
}

/** Fills a volume with an archive's content, as {@link fillVolume} does. */
export async function importVolume(
  client: ClusterClient,
  { name, input, policy, mounts, ...how }: ImportRequest,
  report: TransferReport,
): Promise<ArchiveCounts> {
  const { onProgress, onWarning, signal } = report;
  const options = { ...how, onProgress, onWarning, signal };
  return fillVolume(client, { name, policy, mounts }, report, (sink) =>
    input === STANDARD_STREAM
      ? importTree(standardInput(signal), sink, options)
      : importFile(input, sink, options),
  );
}
