import {
  type BackupSnapshot,
  type ForgetOptions,
  type ForgottenBackup,
  forget,
  forgetNamed,
  type Repository,
} from '@holdfast/backup';
import { bytesText, countText, fitsPattern, HoldfastError } from '@holdfast/protocol';
import { noteGone } from '@holdfast/volume-jobs/backup/backup-reports';
import { volumePath } from '@holdfast/volume-jobs/backup/backup-volume';
import {
  backupsOf,
  chooseBackup,
  type ListedBackup,
  listBackups,
  nameSources,
  presentPaths,
} from '@holdfast/volume-jobs/backup/choose-backup';
import { restOfGroups, sparedForGroups } from '@holdfast/volume-jobs/backup/keep-rules';
import { backedUpVolume, backupHost, sourceOf } from '@holdfast/volume-jobs/backup/lineage';
import { withPresentNames } from '@holdfast/volume-jobs/backup/present-names';
import { volumeInTags } from '@holdfast/volume-jobs/backup/project-tags';
import { openPlace, type PlaceOptions } from '@holdfast/volume-jobs/backup/repository-place';
import { isSelected } from '@holdfast/volume-jobs/group-selection';
import { timeText } from '@holdfast/volume-jobs/time-text';
import type { Command } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import { type ProjectOptions, withProject } from '../group-options.ts';
import { table } from '../output.ts';
import { ownCluster } from '../own-cluster.ts';
import { asOfOption, withPlace } from '../place-options.ts';
import { Warnings, warningTo } from '../warnings.ts';
import { addCreate } from './backup-create.ts';
import { addKeepOptions, type KeepOptions, retentionOf, tagsOf } from './backup-keep.ts';
import { addPeriod } from './backup-period.ts';
import { addRepository } from './backup-repository.ts';
import { addRestore } from './backup-restore.ts';
import { addBackupSchedule } from './backup-schedule.ts';
import {
  addPrune,
  addUnlock,
  addVerify,
  pruneRepository,
  tellCluster,
  whenFreed,
} from './backup-upkeep.ts';
import { damaged, ID_SHOWN, lockWait } from './backup-work.ts';
import { addWorker } from './backup-worker.ts';

/** `holdfast backup …` */
export function addBackup(program: Command): void {
  const backup = program
    .command('backup')
    .description(
      'back volumes up into restic repositories, in a directory, on S3 or Azure, and restore',
    );
  addRepository(backup);
  addCreate(backup);
  addList(backup);
  addRestore(backup);
  addVerify(backup);
  addForget(backup);
  addPrune(backup);
  addUnlock(backup);
  addPeriod(backup);
  addBackupSchedule(backup);
  addWorker(backup);
}

function snapshotValue(snapshot: ListedBackup): unknown {
  const { id, hostname, paths, tags, parent } = snapshot;
  return {
    id,
    time: timeText(snapshot.timeNs),
    host: hostname,
    ...(backedUpVolume(snapshot) !== '' && { volume: backedUpVolume(snapshot) }),
    paths,
    tags,
    ...(parent && { parent }),
  };
}

function snapshotRow(snapshot: ListedBackup): string[] {
  const { id, paths, hostname, tags, presentName } = snapshot;
  return [
    id.slice(0, ID_SHOWN),
    timeText(snapshot.timeNs),
    `${paths.join(' ')}${presentName === undefined ? '' : ` (now ${presentName})`}`,
    hostname,
    tags.join(' '),
  ];
}

const COLUMNS = ['ID', 'TIME', 'PATH', 'HOST', 'TAGS'] as const;

interface ListOptions extends PlaceOptions, ProjectOptions {
  readonly volume?: string;
}

function addList(backup: Command): void {
  withProject(withPlace(backup.command('ls')))
    .description('list the backups of a repository, oldest first')
    .option('--volume <name>', 'only those of this volume')
    .addOption(asOfOption())
    .action(async (options: ListOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const { volume, group, stack, project = stack } = options;
      const { repository } = await openPlace(options, dataDirectory, warningTo(output));
      const warnings = new Warnings(output);
      const cluster = await ownCluster(contextOf(command));
      const all = await listBackups(repository, { cluster, onDamaged: damaged(warnings) });
      warnings.end();
      const isOfGroup = (one: BackupSnapshot): boolean =>
        (project ?? group) === undefined ||
        isSelected({ volumes: [], project, group }, volumeInTags(one));
      const found = (volume === undefined ? all : backupsOf(all, volume, cluster)).filter(
        isOfGroup,
      );
      output.result(found.map(snapshotValue), () => table(COLUMNS, found.map(snapshotRow)));
    });
}

interface ForgetCommandOptions extends PlaceOptions, KeepOptions {
  readonly volume?: string;
  readonly hostname?: string;
  readonly tag?: string;
  readonly dryRun?: boolean;
  readonly prune?: boolean;
  readonly splitGroups?: boolean;
}

function addForget(backup: Command): void {
  const forgetting = withPlace(backup.command('forget [ids...]')).description(
    'forget backups by id, or all that no rule keeps, separately for each host and volume; the backups of a group stay or go as one; prune frees their space',
  );
  addKeepOptions(forgetting)
    .option(
      '--volume <name>',
      'only backups of this volume; with a rule also of several: db,uploads or a pattern',
    )
    .option('--split-groups', 'forget them although the rest of their group stays')
    .option(
      '--hostname <name>',
      "only backups of this cluster, by its name under HOST in 'holdfast backup ls'",
    )
    .option('--tag <tags>', 'only backups that have this tag, or all of these: a,b')
    .option('-n, --dry-run', 'only say what would be forgotten')
    .option('--prune', 'prune at once')
    .action(async (ids: string[], options: ForgetCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      // It is restic's word for --hostname.
      if (command.getOptionValueSourceWithGlobals('host') === 'cli')
        throw new HoldfastError('BAD_REQUEST', '--host chooses no backups; use --hostname');
      const policy = retentionOf(options);
      if (ids.length > 0 === Object.keys(policy).length > 0)
        throw new HoldfastError(
          'BAD_REQUEST',
          'name backups by id, or give a rule such as --keep-daily 7',
        );
      const { repository, place } = await openPlace(options, dataDirectory, warningTo(output));
      const warnings = new Warnings(output);
      const how = {
        onDamaged: damaged(warnings),
        dryRun: options.dryRun === true,
        lockWaitMs: lockWait(options),
      };
      const { removed, kept } =
        ids.length > 0
          ? await forgetNamed(
              repository,
              await idsMeant(repository, ids, options, contextOf(command)),
              {
                ...how,
                ...(!options.splitGroups && { check: refuseSplit }),
              },
            )
          : await forgetByRule(repository, { ...how, policy }, options, contextOf(command));
      warnings.end();
      if (removed.length > 0 && options.dryRun !== true)
        await tellCluster(command, (client) => noteGone(client, place, repository));
      const isPruned = options.prune === true && options.dryRun !== true;
      const pruned = isPruned ? await pruneRepository(repository, options) : undefined;
      const facts = { removed: removed.map(removedValue), kept: kept.map(snapshotValue) };
      output.result({ ...facts, ...(pruned === undefined ? {} : { pruned }) }, () => [
        ...(removed.length === 0 ? [] : table(COLUMNS, removed.map(removedRow))),
        `${removed.length} ${options.dryRun ? 'would be forgotten' : 'forgotten'}, ${kept.length} kept`,
        ...(pruned === undefined
          ? []
          : [`${bytesText(pruned.bytesFreed)} given back${whenFreed(repository)}`]),
      ]);
    });
}

async function forgetByRule(
  repository: Repository,
  how: ForgetOptions,
  { hostname, volume, tag, splitGroups }: ForgetCommandOptions,
  context: CommandContext,
): ReturnType<typeof forget> {
  const paths = volume?.split(',').map((one) => volumePath(one).split('*'));
  const cluster = await ownCluster(context);
  const sources = await nameSources(repository, cluster);
  let named = new Map<string, ListedBackup>();
  const now = (backup: BackupSnapshot): ListedBackup => named.get(backup.id) ?? backup;
  let renamed = new Set<string>();
  // The backups of a renamed volume compete only with each other, not with those of one that had its name before.
  // While the cluster does not answer, any volume may have been renamed.
  const apart = (one: BackupSnapshot): string[] =>
    cluster?.isSilent || renamed.has(sourceOf(one)) ? [sourceOf(one)] : [];
  const result = await forget(repository, {
    ...how,
    pathsAmong: (all) => {
      named = new Map(withPresentNames(all, sources).map((one) => [one.id, one]));
      renamed = new Set(
        named
          .values()
          .filter((one) => one.presentName)
          .map(sourceOf),
      );
      return (one) => [...presentPaths(now(one)), ...apart(one)];
    },
    ...(hostname !== undefined && { hostname }),
    ...(paths && { hasPath: (path) => paths.some((pattern) => fitsPattern(pattern, path)) }),
    ...(tag !== undefined && { tags: tagsOf(tag) }),
    ...(!splitGroups && {
      spare: (of) =>
        sparedForGroups(of, how.policy, (one) =>
          [backedUpVolume(now(one)), ...apart(one)].join(' '),
        ),
    }),
  });
  const advice =
    volume === undefined ? '' : '; to drop a group, name all its volumes: --volume A,B';
  if (result.spared.length > 0)
    context.output.progress(
      `keeping ${countText(result.spared.length, 'backup')} for the sake of groups${advice}`,
    );
  return { ...result, removed: result.removed.map(now), kept: result.kept.map(now) };
}

function refuseSplit(all: readonly BackupSnapshot[], ids: ReadonlySet<string>): void {
  const rest = restOfGroups(all, ids);
  if (rest.length === 0) return;
  const volumes = [...new Set(rest.map(backedUpVolume))].join(', ');
  const more = rest.map(({ id }) => id.slice(0, ID_SHOWN)).join(' ');
  throw new HoldfastError(
    'CONFLICT',
    `nothing is forgotten, because that would break a group with the backups of ${volumes}; add their ids (${more}), or give --split-groups`,
  );
}

/** Turns 'latest' into an id, and checks ids against `--volume`. Other ids are not looked into: their backups may be damaged. */
async function idsMeant(
  repository: Repository,
  ids: readonly string[],
  { volume, hostname, tag }: ForgetCommandOptions,
  context: CommandContext,
): Promise<readonly string[]> {
  if (hostname !== undefined || tag !== undefined)
    throw new HoldfastError('BAD_REQUEST', '--hostname and --tag go with a rule, not with ids');
  if (volume === undefined && !ids.includes('latest')) return ids;
  const cluster = await ownCluster(context);
  const meant = async (id: string): Promise<string> => {
    if (id !== 'latest' && volume === undefined) return id;
    const found = await chooseBackup(repository, id, { volume, cluster });
    if (
      id === 'latest' &&
      cluster !== undefined &&
      found.hostname !== backupHost(cluster.clusterId)
    )
      throw new HoldfastError(
        'BAD_REQUEST',
        `the latest backup was made by ${found.hostname}, not by this cluster; to forget it, give its id ${found.id.slice(0, ID_SHOWN)}`,
      );
    return found.id;
  };
  return Promise.all(ids.map(meant));
}

function removedValue(removed: ForgottenBackup): unknown {
  return 'tree' in removed ? snapshotValue(removed) : removed;
}

function removedRow(removed: ForgottenBackup): string[] {
  return 'tree' in removed ? snapshotRow(removed) : [removed.id.slice(0, ID_SHOWN), 'damaged'];
}
