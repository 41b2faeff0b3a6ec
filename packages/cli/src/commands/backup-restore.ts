import { resolve } from 'node:path';
import {
  type BackupSnapshot,
  PathFilter,
  type Repository,
  type RestoreCounts,
} from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import type { Overwrite } from '@holdfast/file-tree';
import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { bytesText, countText, HoldfastError } from '@holdfast/protocol';
import {
  type RestoredVolume,
  type RestoreRequest,
  restoreIntoVolume,
  restoreToDirectory,
  restoreToVolume,
  type WorkReport,
} from '@holdfast/volume-jobs/backup/backup-volume';
import { chooseBackup } from '@holdfast/volume-jobs/backup/choose-backup';
import {
  openPlace,
  type PlaceOptions,
  pathsOfPlace,
} from '@holdfast/volume-jobs/backup/repository-place';
import { refuseContainerPath } from '@holdfast/volume-jobs/container-files';
import { policyLines } from '@holdfast/volume-jobs/restore/policy';
import { previewRestore } from '@holdfast/volume-jobs/restore/preview';
import { refuseHarm } from '@holdfast/volume-jobs/restore/refuse-harm';
import { parseRestoreTarget, type RestoreTarget } from '@holdfast/volume-jobs/restore/restore-over';
import { placeSingleEntry } from '@holdfast/volume-jobs/restore/single-entry';
import { hasContent, presentOf } from '@holdfast/volume-jobs/snapshot-hold';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { timeText } from '@holdfast/volume-jobs/time-text';
import { copied } from '@holdfast/volume-jobs/work-done';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { type ProjectOptions, selectionOf, withProject } from '../group-options.ts';
import { ownCluster } from '../own-cluster.ts';
import { asOfOption, withPlace } from '../place-options.ts';
import { policyAsked, policyOption } from '../policy-options.ts';
import { filesText } from '../progress.ts';
import { expiryLines, keptExpiry } from '../snapshots.ts';
import { warningTo } from '../warnings.ts';
import { collected } from './backup-keep.ts';
import { restoreGroup } from './backup-restore-group.ts';
import { ID_SHOWN, lockWait, namingDamaged, restoring, working } from './backup-work.ts';

interface RestoreCommandOptions extends PlaceOptions, ProjectOptions {
  readonly to: string;
  readonly volume?: string;
  readonly path?: string;
  readonly overwrite?: Overwrite | true;
  readonly delete?: boolean;
  readonly force?: boolean;
  readonly skipDamaged?: boolean;
  readonly withoutPolicy?: boolean;
  readonly include?: readonly string[];
  readonly exclude?: readonly string[];
  readonly dryRun?: boolean;
}

const OVERWRITE = ['always', 'if-changed', 'if-newer', 'never'] as const satisfies Overwrite[];

const ABOUT_GROUPS = `
A group is restored from backups of one instant: the latest that has all its volumes, or that of the backup with the id. Each
volume keeps its name, unless --to is a pattern such as '*-restored'. Volumes that have files need --overwrite --delete.`;

/** `holdfast backup restore` */
export function addRestore(backup: Command): void {
  withPlace(withProject(backup.command('restore <id|latest>')))
    .description(
      'restore a backup into a new or empty volume, completely or not at all, or into a volume or directory that has files. If it is killed, run it again to go on; a directory then needs --overwrite',
    )
    .option(
      '--to <place>',
      'a volume; a directory in one, as VOLUME:/PATH; or a directory of this host, which is a name with a / in it. For a single file it is the new path, or a directory that exists or ends with a /',
    )
    .option(
      '--volume <name>',
      "with latest: the latest backup of this volume; or a group, such as db,uploads or 'shop-*'",
    )
    .option('--path <path>', 'only the directory, file or link at this path of the volume')
    .option(
      '--include <pattern>',
      "only what matches; paths count from what is restored. restic's patterns: *, ?, [a-z], ** for any directories, a / in front for the top; may be given several times",
      collected,
    )
    .option('--exclude <pattern>', 'leave out what matches; may be given several times', collected)
    .addOption(asOfOption())
    .option('-n, --dry-run', 'only say what would be done')
    .addOption(
      new Option(
        '--overwrite [when]',
        'restore into a place that is not empty, and replace its files: always (it reads them to see what differs), if-changed (another size or time; the default), if-newer (older than in the backup), or never',
      ).choices(OVERWRITE),
    )
    .option('--delete', 'remove what the backup does not have, below the directory restored to')
    .option('--force', 'restore over a directory of a volume even while hosts use it')
    .option(
      '--skip-damaged',
      'restore everything except files that the repository has lost a part of, and name those',
    )
    .option(
      '--without-policy',
      'use the defaults, not the limits, replicas and schedules that the volume had at the backup',
    )
    .addOption(
      policyOption('type', 'type of a new volume, file or block, instead of that at the backup'),
    )
    .addOption(
      policyOption(
        'quotaBytes',
        'quota of the volume, instead of the one that it had at the backup',
      ),
    )
    .addOption(
      policyOption('replicas', 'copies of its data, 1 to 7, instead of the number at the backup'),
    )
    .addHelpText('after', ABOUT_GROUPS)
    .action(
      (id: string, options: Partial<RestoreCommandOptions> & PlaceOptions, command: Command) => {
        checkOverwrite(options, command);
        const { to, volume = '' } = options;
        const group = selectionOf(volume, options);
        if (group !== undefined) return restoreGroup({ id, group }, options, command);
        if (to !== undefined) return restoreHere(id, { ...options, to }, command);
        return command.error("required option '--to <place>' not specified");
      },
    );
}

function checkOverwrite(options: Partial<RestoreCommandOptions>, command: Command): void {
  if (options.delete === true && options.overwrite === undefined)
    throw new HoldfastError(
      'BAD_REQUEST',
      '--delete needs --overwrite, which says what happens to files that exist already',
    );
  if (options.overwrite !== undefined && command.getOptionValueSourceWithGlobals('host') === 'cli')
    throw new HoldfastError(
      'BAD_REQUEST',
      'a restore works on this host and its cluster; leave out --host, or run it there',
    );
}

async function restoreHere(
  id: string,
  options: RestoreCommandOptions,
  command: Command,
): Promise<void> {
  const { dataDirectory, output } = contextOf(command);
  const target = parseRestoreTarget(options.to);
  checkFilter(options);
  if (target.where === 'host')
    await refuseContainerPath(resolve(target.directory), 'restore into a volume');
  const { repository, place } = await openPlace(options, dataDirectory, warningTo(output));
  const cluster = await ownCluster(contextOf(command), { isNeeded: target.where === 'volume' });
  const snapshot = await namingDamaged(output, (onDamaged) =>
    chooseBackup(repository, id, { volume: options.volume, cluster, onDamaged }),
  );
  const work = { repository, place, snapshot, target, options };
  const { counts, kept, policy } = await working(
    output,
    `restore to ${options.to}`,
    {
      ...options,
      ...(needsOverwrite(target, options) && { again: 'run it again with --overwrite' }),
    },
    (report) => restoreTo(work, restoring(report), dataDirectory),
  ).catch((error: unknown) => {
    throw explained(error, options);
  });
  const facts = { id: snapshot.id, time: timeText(snapshot.timeNs), to: options.to, ...counts };
  const { problems } = counts;
  output.result(
    { ...facts, ...(kept !== undefined && { kept }), ...keptExpiry(kept), ...policy },
    () => [
      restoreLine(snapshot, options, counts),
      ...policyLines(policy),
      ...(kept === undefined ? [] : [`what was there until now is kept as ${kept}`]),
      ...expiryLines(kept),
    ],
  );
  if (problems > 0)
    throw new HoldfastError(
      'CORRUPT',
      `${problems} entries could not be restored, since the repository has lost parts of them; try them from another backup`,
    );
}

/** Whether the same command would be refused after a stop: only a whole volume is built aside. */
function needsOverwrite(
  target: RestoreTarget,
  { overwrite, dryRun }: RestoreCommandOptions,
): boolean {
  const isInPlace = target.where === 'host' || target.names.length > 0;
  return isInPlace && overwrite === undefined && dryRun !== true;
}

/** BAD_REQUEST for patterns that are none, or would have what they leave out removed. */
function checkFilter(options: RestoreCommandOptions): void {
  if (filterOf(options) === undefined || options.delete !== true) return;
  throw new HoldfastError(
    'BAD_REQUEST',
    '--delete would remove what --include and --exclude leave out; give one of the two',
  );
}

function filterOf({ include, exclude }: RestoreCommandOptions): PathFilter | undefined {
  if (include === undefined && exclude === undefined) return undefined;
  return new PathFilter({ ...(include && { include }), ...(exclude && { exclude }) });
}

/** Names the option that helps: to get what is not damaged, or into a volume that has files. */
function explained(error: unknown, { skipDamaged = false }: RestoreCommandOptions): unknown {
  if (error instanceof HoldfastError && error.detail['notEmpty'] === true)
    return new HoldfastError(
      error.code,
      `${error.message}; or restore into it as it is with --overwrite`,
      { cause: error, detail: error.detail },
    );
  const isDamage = error instanceof HoldfastError && error.code === 'CORRUPT';
  if (!isDamage || skipDamaged) return error;
  return new HoldfastError(
    'CORRUPT',
    `${error.message}; --skip-damaged restores what is not damaged`,
    { cause: error },
  );
}

interface Restored extends RestoredVolume {
  /** VOLUME@SNAPSHOT of what was there before. */
  readonly kept?: string;
}

async function restoreTo(
  {
    repository,
    place,
    snapshot,
    target: named,
    options,
  }: {
    readonly repository: Repository;
    readonly place: string;
    readonly snapshot: BackupSnapshot;
    readonly target: RestoreTarget;
    readonly options: RestoreCommandOptions;
  },
  report: WorkReport<RestoreCounts>,
  dataDirectory: string,
): Promise<Restored> {
  const { path, overwrite } = options;
  const filter = filterOf(options);
  const asked = {
    snapshot,
    lockWaitMs: lockWait(options),
    isExact: options.delete === true,
    skipsDamaged: options.skipDamaged === true,
    mounts: hostMounts(dataDirectory),
    ...(filter === undefined ? {} : { filter }),
    ...(path === undefined ? {} : { path }),
    ...(overwrite === undefined
      ? {}
      : { overwrite: overwrite === true ? 'if-changed' : overwrite }),
  } as const;
  const given = { request: asked, target: named, dataDirectory };
  const { request, target } = await placeSingleEntry(repository, given, report.signal);
  const needed = pathsOfPlace(place, options);
  await refuseHarm(repository, { request, target, needed, dataDirectory }, report.signal);
  if (options.dryRun === true) {
    const of = { request, target, dataDirectory };
    return { counts: await previewRestore(repository, of, report) };
  }
  if (target.where === 'host') {
    const { directory } = target;
    return { counts: await restoreToDirectory(repository, { ...request, directory }, report) };
  }
  const client = await connectToCluster(dataDirectory);
  try {
    return await restoreInCluster(client, { repository, request, target, options }, report);
  } finally {
    await client.close();
  }
}

/** Fills a new or empty volume, or restores into one as it is. */
async function restoreInCluster(
  client: ClusterClient,
  {
    repository,
    request,
    target: { volume, names },
    options,
  }: {
    readonly repository: Repository;
    readonly request: RestoreRequest;
    readonly target: RestoreTarget & { where: 'volume' };
    readonly options: RestoreCommandOptions;
  },
  report: WorkReport<RestoreCounts>,
): Promise<Restored> {
  const { overwrite, force = false } = options;
  const policy = policyAsked(options);
  const found = await client.volumes.get(volume);
  const isBesideOthers =
    found !== undefined &&
    request.entryName !== undefined &&
    (found.attachedTo.length > 0 || (await hasContent(client.fileSystem(), presentOf(found))));
  if (names.length > 0 || isBesideOthers || (overwrite !== undefined && found !== undefined)) {
    if (Object.keys(policy).length > 0)
      throw new HoldfastError(
        'BAD_REQUEST',
        "--type, --size and --replicas do not go with --overwrite or a path in a volume; change the volume with 'holdfast volume set'",
      );
    const over = { ...request, volume, names, force };
    return restoreIntoVolume(client, repository, over, report);
  }
  const withPolicy = options.withoutPolicy !== true;
  const fill = { ...request, name: volume, policy, withPolicy, isForNew: false };
  return restoreToVolume(client, repository, fill, report);
}

function restoreLine(
  snapshot: BackupSnapshot,
  { to, dryRun = false }: RestoreCommandOptions,
  counts: RestoreCounts,
): string {
  const { skippedFiles, removed, bytesWritten } = counts;
  const [would, stayed] = dryRun ? ['would be restored', 'would stay'] : ['is restored', 'stayed'];
  const there = skippedFiles === 0 ? '' : `, ${skippedFiles} ${stayed} as they were`;
  const gone = removed === 0 ? '' : `, ${countText(removed, 'name')} removed`;
  return `backup ${snapshot.id.slice(0, ID_SHOWN)} ${would} to ${to}: ${filesText(copied(counts))}${there}${gone}, ${bytesText(bytesWritten)}`;
}
