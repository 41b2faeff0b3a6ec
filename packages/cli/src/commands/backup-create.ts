import { type Repository, withLock } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { stopReason } from '@holdfast/host/stop-signal';
import { bytesText, HoldfastError } from '@holdfast/protocol';
import { noteBackup, totalsOf } from '@holdfast/volume-jobs/backup/backup-reports';
import {
  type BackupRequest,
  backupVolume,
  type VolumeBackup,
} from '@holdfast/volume-jobs/backup/backup-volume';
import { groupTags } from '@holdfast/volume-jobs/backup/group-backups';
import { projectTags } from '@holdfast/volume-jobs/backup/project-tags';
import {
  explained,
  openPlace,
  type PlaceOptions,
} from '@holdfast/volume-jobs/backup/repository-place';
import type { GroupSelection } from '@holdfast/volume-jobs/group-selection';
import { type TakeSnapshot, withGroupSnapshots } from '@holdfast/volume-jobs/snapshot-hold';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { timeText } from '@holdfast/volume-jobs/time-text';
import { backedUp, belowRoot } from '@holdfast/volume-jobs/work-done';
import type { Command } from 'commander';
import { between, type CommandOptions, withCommands } from '../command-options.ts';
import { contextOf } from '../context.ts';
import { type ProjectOptions, parseVolumes, volumesOf, withGroup } from '../group-options.ts';
import type { Output } from '../output.ts';
import { withPlace } from '../place-options.ts';
import { filesText } from '../progress.ts';
import { untold, warningTo } from '../warnings.ts';
import { collected, tagsOf } from './backup-keep.ts';
import { ID_SHOWN, lockWait, working } from './backup-work.ts';

interface BackupOptions extends PlaceOptions, CommandOptions, ProjectOptions {
  readonly tag?: readonly string[];
  readonly force?: boolean;
}

function refuseCommands({ name }: { readonly name?: string }, { pre, post }: CommandOptions): void {
  if (name === undefined || (pre === undefined && post === undefined)) return;
  throw new HoldfastError(
    'BAD_REQUEST',
    `snapshot '${name}' is taken already: --pre and --post are for a backup of now, or for 'holdfast snapshot create'`,
  );
}

/** `holdfast backup create` */
export function addCreate(backup: Command): void {
  withCommands(
    withPlace(withGroup(backup.command('create [volume[@snapshot]]'))),
    'there is no backup',
  )
    .description(
      'back up a volume, or a group of them at one instant, as it is now, or as it was at a snapshot; only what changed since the last one is read and sent',
    )
    .option('--force', 'read all files, also those that have not changed since the last backup')
    .option(
      '--tag <tag>',
      'a tag of the backup, or some as a,b; may be given several times',
      collected,
    )
    .action(async (text: string | undefined, options: BackupOptions, command: Command) => {
      const context = contextOf(command);
      const { dataDirectory, output } = context;
      const of = parseVolumes(text, options);
      refuseCommands(of, options);
      const opening = { ...warningTo(output), isForBackup: true };
      const { repository, place } = await openPlace(options, dataDirectory, opening);
      const client = await connectToCluster(dataDirectory);
      try {
        const work = { client, repository, place, options, output };
        if (of.group !== undefined) return await backUpGroup(work, of.group, of.name);
        const result = await backUp(work, `backup of ${text}`, { ...of, tags: [] });
        output.result(backupValue(of.volume, result), () => backupLines(text ?? '', result));
      } finally {
        await client.close();
      }
    });
}

/** What all backups of one command share. */
interface BackupWork {
  readonly client: ClusterClient;
  readonly repository: Repository;
  readonly place: string;
  readonly options: BackupOptions;
  readonly output: Output;
}

function backUp(
  { client, repository, place, options, output }: BackupWork,
  what: string,
  of: Pick<BackupRequest, 'volume' | 'number' | 'name' | 'generation' | 'tags'>,
): Promise<VolumeBackup> {
  return working(output, what, options, async (report) => {
    const startedMs = performance.now();
    const { signal } = report;
    const request: BackupRequest = {
      ...of,
      tags: [...of.tags, ...(options.tag ?? []).flatMap(tagsOf)],
      isForced: options.force ?? false,
      lockWaitMs: lockWait(options),
      take: (step) => between(options, { volume: of.volume, signal: () => signal }, step),
    };
    const result = await backupVolume(client, repository, request, {
      ...report,
      onDamage: (problem) =>
        report.onNotice(
          `${problem}; everything is read, and what is lost is sent again; then run 'holdfast backup verify --read-data'`,
        ),
      onProgress: (counts) => report.onDone(backedUp(counts)),
    });
    const tookMs = performance.now() - startedMs;
    await noteBackup(client, place, { result, tookMs }).catch(untold(output));
    return result;
  });
}

async function backUpGroup(
  work: BackupWork,
  group: GroupSelection,
  name: string | undefined,
): Promise<void> {
  const { client, repository, options, output } = work;
  const { names, volumes } = await volumesOf(group, await client.volumes.list(), options, output);
  const signal = (): AbortSignal => stopReason((by) => `stopped by ${by}; there is no backup`);
  const take: TakeSnapshot = (step) => between(options, { volume: names.join(','), signal }, step);
  const of = { volumes, name, repository: repository.config.id, take };
  const backUpAll = () =>
    withGroupSnapshots(client, of, async (record, snapshot) => {
      const [{ name: volume, number }, { name, generation, timeNs }] = [record, snapshot];
      const what = `backup of ${volume} (${names.indexOf(volume) + 1} of ${names.length})`;
      // The engine may know projects that no driver has noted yet.
      const tags = [...groupTags(timeNs, names.length, group.project), ...projectTags(record)];
      return {
        volume,
        result: await backUp(work, what, { volume, number, name, generation, tags }),
      };
    });
  // For all of them, so that no prune comes between two backups.
  const lock = { exclusive: false, waitMs: lockWait(options), signal: signal() };
  const results = await withLock(repository, lock, backUpAll).catch((error: unknown) => {
    throw explained(error, options, { isOpen: true });
  });
  const time = timeText(results[0]?.result.snapshot.timeNs ?? 0n);
  const backups = results.map(({ volume, result }) => backupValue(volume, result));
  output.result({ time, backups }, () => [
    ...results.flatMap(({ volume, result }) => backupLines(volume, result)),
    `all show their volumes at one instant, ${time}`,
  ]);
}

function backupValue(volume: string, result: VolumeBackup): unknown {
  const { snapshot, counts, written } = result;
  return {
    id: snapshot.id,
    volume,
    time: timeText(snapshot.timeNs),
    ...totalsOf(result),
    looked: {
      files: counts.files - counts.unchangedFiles,
      directories: counts.directories,
    },
    bytesRead: counts.bytesRead,
    bytesAdded: written.plainBytes,
    bytesSent: written.packedBytes,
    ...(snapshot.parent === undefined ? {} : { parent: snapshot.parent }),
  };
}

function backupLines(text: string, result: VolumeBackup): string[] {
  const { snapshot, counts, written } = result;
  const { files, unchangedFiles, bytes } = totalsOf(result);
  return [
    `backup ${snapshot.id.slice(0, ID_SHOWN)} of ${text} is complete: ${filesText(belowRoot(files))}, ${bytesText(bytes)}`,
    `${filesText(belowRoot(unchangedFiles))} unchanged; ${bytesText(counts.bytesRead)} read, ${bytesText(written.packedBytes)} sent`,
  ];
}
