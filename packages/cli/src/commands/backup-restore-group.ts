/** What `holdfast backup restore` does with a group of volumes. */

import { noneRestored, type Repository, type RestoreCounts } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { bytesText, describeFailure, HoldfastError } from '@holdfast/protocol';
import {
  restoreIntoVolume,
  restoreToVolume,
  type WorkReport,
} from '@holdfast/volume-jobs/backup/backup-volume';
import { chooseBackup, listBackups } from '@holdfast/volume-jobs/backup/choose-backup';
import { chooseGroup } from '@holdfast/volume-jobs/backup/group-backups';
import { backedUpVolume, withoutDrills } from '@holdfast/volume-jobs/backup/lineage';
import {
  openPlace,
  type PlaceOptions,
  pathsOfPlace,
} from '@holdfast/volume-jobs/backup/repository-place';
import {
  type GroupSelection,
  guessRefused,
  isElsewhere,
  isSelected,
} from '@holdfast/volume-jobs/group-selection';
import { type MemberRestore, planGroupRestore } from '@holdfast/volume-jobs/restore/group-plan';
import { marksOfGroup, type RestoreMarks } from '@holdfast/volume-jobs/restore/marks';
import { policyLines } from '@holdfast/volume-jobs/restore/policy';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { timeText } from '@holdfast/volume-jobs/time-text';
import { copied } from '@holdfast/volume-jobs/work-done';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import type { Output } from '../output.ts';
import { filesText } from '../progress.ts';
import { expiryLines, keptExpiry } from '../snapshots.ts';
import { warningTo } from '../warnings.ts';
import { ID_SHOWN, lockWait, namingDamaged, restoring, working } from './backup-work.ts';

/** The options of `backup restore` that go with a group. */
interface GroupRestoreOptions extends PlaceOptions {
  readonly to?: string;
  readonly overwrite?: string | true;
  readonly delete?: boolean;
  readonly force?: boolean;
  readonly withoutPolicy?: boolean;
  readonly dryRun?: boolean;
}

/** Options that would leave a volume between two instants, or that are about one volume. */
const OF_ONE_VOLUME = [
  '--path',
  '--include',
  '--exclude',
  '--skip-damaged',
  '--type',
  '--size',
  '--replicas',
];

/** Restores the backups of one instant, one volume after the other. Nothing changes unless all can be restored. */
export async function restoreGroup(
  { id, group }: { readonly id: string; readonly group: GroupSelection },
  options: GroupRestoreOptions,
  command: Command,
): Promise<void> {
  const { dataDirectory, output } = contextOf(command);
  const { to = '*', force = false, overwrite } = options;
  checkOptions(options, command);
  const { repository, place } = await openPlace(options, dataDirectory, warningTo(output));
  const client = await connectToCluster(dataDirectory);
  try {
    const members = await chooseMembers(
      client,
      repository,
      { id, group, isInPlace: to === '*', overwrites: overwrite !== undefined },
      output,
    );
    const request = {
      lockWaitMs: lockWait(options),
      isExact: overwrite !== undefined,
      mounts: hostMounts(dataDirectory),
      ...(overwrite && ({ overwrite: overwrite === 'always' ? 'always' : 'if-changed' } as const)),
    };
    const asked = {
      members,
      to,
      request,
      force,
      needed: pathsOfPlace(place, options),
      dataDirectory,
    };
    const plan = await working(output, 'check of the volumes', options, (report) =>
      planGroupRestore(client, repository, asked, restoring(report)),
    );
    const results = options.dryRun
      ? plan.map((member): MemberResult => ({ member, counts: noneRestored() }))
      : await restoreMembers(client, repository, { plan, options }, output);
    const time = timeText(plan[0]?.request.snapshot.timeNs ?? 0n);
    output.result({ time, volumes: results.map(memberValue) }, () => [
      ...results.flatMap((result) => linesOf(result, options)),
      ...(options.dryRun ? [] : [`all are as they were at ${time}`]),
    ]);
  } finally {
    await client.close();
  }
}

function checkOptions(options: GroupRestoreOptions, command: Command): void {
  const given = command.options.find(
    (option) =>
      OF_ONE_VOLUME.includes(option.long ?? '') &&
      command.getOptionValue(option.attributeName()) !== undefined,
  );
  if (given !== undefined)
    throw new HoldfastError('BAD_REQUEST', `${given.long} goes with one volume, not with a group`);
  if (options.to !== undefined && options.to.split('*').length !== 2)
    throw new HoldfastError(
      'BAD_REQUEST',
      "for a group, --to has one * for the name of each volume, such as '*-restored'",
    );
  const { overwrite } = options;
  if (overwrite === undefined) return;
  if (options.delete !== true || overwrite === 'never' || overwrite === 'if-newer')
    throw new HoldfastError(
      'BAD_REQUEST',
      'files that stay would be of another instant than the group; give --overwrite --delete',
    );
}

/**
 * The backups by their volumes' names. CONFLICT if a selected volume would stay as it is beside those that go back,
 * and if one would be overwritten that may be another project's or has left the group.
 */
async function chooseMembers(
  client: ClusterClient,
  repository: Repository,
  {
    id,
    group,
    isInPlace,
    overwrites,
  }: {
    readonly id: string;
    readonly group: GroupSelection;
    readonly isInPlace: boolean;
    readonly overwrites: boolean;
  },
  output: Output,
) {
  const { clusterId } = client.cluster.map;
  const present = await client.volumes.list();
  const all = await namingDamaged(output, (onDamaged) =>
    listBackups(repository, { cluster: { clusterId, volumes: present }, onDamaged }),
  );
  const of = id === 'latest' ? undefined : (await chooseBackup(repository, id)).id;
  const offered = of === undefined ? withoutDrills(all, clusterId) : all;
  const { members, guessed, absent, passedOver } = chooseGroup(offered, group, {
    of,
    clusterId,
    present,
  });
  if (overwrites && guessed.length > 0)
    throw guessRefused(group.project, guessed, `--volume ${[...members.keys()].join(',')}`);
  const { warn } = warningTo(output);
  for (const why of passedOver) warn(`${why}, and is skipped`);
  const staying = (isInPlace ? present : [])
    .filter((volume) => isSelected(group, volume) && !members.has(volume.name))
    .map(({ name }) => name)
    .join(', ');
  if (staying !== '')
    throw new HoldfastError(
      'CONFLICT',
      `the group has no backup of ${staying}; to restore the others all the same, name them: --volume ${[...members.keys()].join(',')}`,
    );
  const strangers = (isInPlace ? present : [])
    .filter((volume) => members.has(volume.name) && isElsewhere(group, volume))
    .map(({ name }) => name);
  if (strangers.length > 0)
    throw new HoldfastError(
      'CONFLICT',
      `the backup has ${strangers.join(', ')}, but the group no longer does, so nothing is changed; name the volumes to restore, of these: --volume ${[...members.keys()].join(',')}`,
    );
  if (absent.length > 0)
    warn(`${absent.join(', ')}: backed up, but not in this group, and not restored`);
  return members;
}

interface MemberResult extends Awaited<ReturnType<typeof restoreToVolume>> {
  readonly member: MemberRestore;
  /** VOLUME@SNAPSHOT of what was there before. */
  readonly kept?: string;
}

/** Those that are overwritten come first: their marks keep the application from starting until all are done. */
async function restoreMembers(
  client: ClusterClient,
  repository: Repository,
  {
    plan,
    options,
  }: { readonly plan: readonly MemberRestore[]; readonly options: GroupRestoreOptions },
  output: Output,
): Promise<MemberResult[]> {
  const over = plan.filter(({ way }) => way === 'over');
  const ordered = [...over, ...plan.filter(({ way }) => way !== 'over')];
  const marks = await marksOfGroup(client, {
    all: plan.map(({ to }) => to),
    overwritten: over.map(({ to }) => to),
  });
  const results: MemberResult[] = [];
  for (const [index, member] of ordered.entries()) {
    const what = `restore to ${member.to} (${index + 1} of ${plan.length})`;
    const restored = await working(output, what, options, (report) =>
      restoreMember(client, repository, { member, options, marks }, restoring(report)),
    ).catch((error: unknown) => {
      throw interrupted(error, ordered.slice(index));
    });
    results.push({ member, ...restored });
  }
  await marks.finish();
  return results;
}

async function restoreMember(
  client: ClusterClient,
  repository: Repository,
  {
    member: { to, request, way },
    options,
    marks,
  }: {
    readonly member: MemberRestore;
    readonly options: GroupRestoreOptions;
    readonly marks: RestoreMarks;
  },
  report: WorkReport<RestoreCounts>,
): Promise<Omit<MemberResult, 'member'>> {
  const { force = false, withoutPolicy = false } = options;
  if (way === 'done') return { counts: noneRestored() };
  if (way === 'over')
    return restoreIntoVolume(
      client,
      repository,
      { ...request, volume: to, names: [], force, marks },
      report,
    );
  const { overwrite: _, ...rest } = request;
  const fill = {
    ...rest,
    isExact: false,
    name: to,
    policy: {},
    withPolicy: !withoutPolicy,
    isForNew: false,
  };
  return restoreToVolume(client, repository, fill, report);
}

function interrupted(error: unknown, open: readonly MemberRestore[]): unknown {
  if (!(error instanceof HoldfastError)) return error;
  const names = open.filter(({ way }) => way !== 'done').map(({ to }) => to);
  const message = `${describeFailure(error)}; not yet restored: ${names.join(', ')}; run the same command again before you use any volume of the group`;
  return new HoldfastError(error.code, message, { cause: error, detail: error.detail });
}

function memberValue({
  member: { to, request, way },
  counts,
  kept,
  policy,
}: MemberResult): unknown {
  const { snapshot } = request;
  return {
    id: snapshot.id,
    volume: backedUpVolume(snapshot),
    to,
    way,
    ...counts,
    kept,
    ...keptExpiry(kept),
    ...policy,
  };
}

function linesOf(
  { member: { to, request, way }, counts, kept, policy }: MemberResult,
  { dryRun = false }: GroupRestoreOptions,
): string[] {
  const { id, timeNs } = request.snapshot;
  const backup = `backup ${id.slice(0, ID_SHOWN)}`;
  if (way === 'done') return [`${backup} is in ${to} already`];
  if (dryRun)
    return [
      `${backup} of ${timeText(timeNs)} would ${way === 'over' ? 'replace the files of' : 'fill'} ${to}`,
    ];
  return [
    `${backup} is restored to ${to}: ${filesText(copied(counts))}, ${bytesText(counts.bytesWritten)}`,
    ...policyLines(policy).map((line) => `  ${line}`),
    ...(kept === undefined ? [] : [`  what was there until now is kept as ${kept}`]),
    ...expiryLines(kept).map((line) => `  ${line}`),
  ];
}
