/** Has a peer check volumes, shows its progress, and looks for the damaged files in backups. */
import {
  bytesText,
  type CheckedVolume,
  describeFailure,
  type FsckEvent,
  type FsckProgress,
  type FsckRequest,
  fromWireError,
  HoldfastError,
  type WireError,
} from '@holdfast/protocol';
import type { BackupFindings } from '@holdfast/volume-jobs/backup/find-in-backups';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import type { CommandContext } from '../context.ts';
import { type FsckReport, reportOf } from './report.ts';

/**
 * Runs fsck to its end, and prints only progress: `reportLines` has the result for people. Throws
 * NOT_FOUND, FORBIDDEN, NO_QUORUM, and UNREACHABLE, also when the peer stops meanwhile.
 */
export async function checkVolumes(
  context: CommandContext,
  request: FsckRequest,
): Promise<FsckReport> {
  const volumes: CheckedVolume[] = [];
  let isComplete = false;
  const onLine = (event: FsckEvent): void => {
    if ('progress' in event) context.output.progress(progressText(event.progress));
    if ('checked' in event) volumes.push(event.checked);
    if ('error' in event) throw fromWireError(event.error as WireError);
    isComplete = 'end' in event;
  };
  await context.admin('POST /v1/fsck', request, { onLine });
  if (!isComplete)
    throw new HoldfastError('UNREACHABLE', 'the peer stopped during the check; run it again');
  const named: CheckedVolume[] = [];
  for (const volume of volumes) named.push(await withFilesOfImage(context, volume));
  const damaged = named.filter(({ damagedFiles }) => damagedFiles.length > 0);
  return reportOf(named, await searchBackups(context, damaged), request.readData);
}

/** Never throws: without its files, the image itself is reported. */
async function withFilesOfImage(
  { dataDirectory, output }: CommandContext,
  volume: CheckedVolume,
): Promise<CheckedVolume> {
  const { lostInImage, ...checked } = volume;
  if (lostInImage === undefined) return volume;
  output.progress(`looking for the damaged files in the image of ${volume.name}`);
  const { damagedFilesIn } = await import('@holdfast/volume-jobs/block/damaged-image');
  try {
    const client = await connectToCluster(dataDirectory);
    try {
      const { signal } = new AbortController();
      return { ...checked, damagedFiles: await damagedFilesIn(client, volume, signal) };
    } finally {
      await client.close();
    }
  } catch (error) {
    output.progress(`warning: they cannot be named: ${describeFailure(error)}`);
    return checked;
  }
}

function progressText(progress: FsckProgress): string {
  const { volume, position, volumes, bytes, bytesExpected, isNamingFiles } = progress;
  const done = isNamingFiles
    ? 'looking for the files of lost chunks'
    : `${bytesText(bytes)} of ${bytesText(bytesExpected)}`;
  return `checking ${volume} (${position} of ${volumes}): ${done}`;
}

/** Never throws: the damaged files must be named even without their backups. */
async function searchBackups(
  { dataDirectory, output }: CommandContext,
  damaged: readonly CheckedVolume[],
): Promise<BackupFindings> {
  if (damaged.length === 0) return { files: new Map(), unsearched: [] };
  output.progress('looking for the damaged files in backups');
  const { findInBackups } = await import('@holdfast/volume-jobs/backup/find-in-backups');
  try {
    const client = await connectToCluster(dataDirectory);
    try {
      return await findInBackups(client, damaged);
    } finally {
      await client.close();
    }
  } catch (error) {
    const unsearched = [{ repository: 'all repositories', reason: describeFailure(error) }];
    return { files: new Map(), unsearched };
  }
}
