import { resolve } from 'node:path';
import type { AdminAnswer } from '@holdfast/api/client';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import type { ShownVolume } from '@holdfast/api/shapes/volume';
import { readStaleFiles, staleFilesText } from '@holdfast/fuse-mount/stale-files';
import { mountsDirectory } from '@holdfast/host/mounts/mount-target';
import {
  askAnew,
  backupSourceText,
  bytesText,
  countText,
  DEFAULT_POLICY,
  databaseAdvice,
  durationText,
  groupsAmong,
  HoldfastError,
  POLICY_KEYS,
  parseBackupSource,
  policyField,
  projectsOf,
  type RemovedVolume,
  restoreText,
  sharedMemoryText,
  type VolumeOrigin,
  type VolumePolicy,
  type VolumeRecord,
  valueText,
} from '@holdfast/protocol';
import { type BackupCover, backupCover } from '@holdfast/schedule';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { hostsWithout, tiersText } from '../disk-lines.ts';
import { tellOfErasure } from '../erasure-lines.ts';
import { type Completeness, completenessOf, withCompleteness } from '../incomplete-volume.ts';
import { activityFacts, type VolumeActivity, volumeActivities } from '../load-lines.ts';
import { table } from '../output.ts';
import { addPolicyOptions, policyAsked } from '../policy-options.ts';
import { sinceRevision } from '../since.ts';
import { parseCount } from '../sizes.ts';
import { listSnapshots } from '../snapshots.ts';
import { tellOfTooFewPeers } from '../too-few-peers.ts';
import { backupText } from './backup-period.ts';
import { snapshotLines } from './snapshot.ts';
import { scheduleText } from './snapshot-schedule.ts';
import { withSnapshots } from './trash.ts';
import { addVolumeAccept } from './volume-accept.ts';
import { addVolumeArchive } from './volume-archive.ts';
import { addVolumeAttach } from './volume-attach.ts';
import { addVolumeFill } from './volume-fill.ts';
import { addVolumeMoveIn } from './volume-move-in.ts';
import { addVolumeRelease } from './volume-release.ts';
import { addVolumeRename } from './volume-rename.ts';
import { addVolumeSet } from './volume-set.ts';
import { addVolumeStream } from './volume-stream.ts';

type VolumeTierBytes = AdminAnswer<'GET /v1/volumes/{name}/tiers'>;

/** Shards are numbered in 16 bits. */
const SHARD_MAX = 65_534;

/** Columns of the names in what `inspect` prints. */
const FACT_COLUMNS = 19;

interface CreateOptions {
  readonly from?: string;
  readonly fromBackup?: string;
  readonly importVolume?: string;
  readonly withoutPolicy?: boolean;
  readonly shard?: number;
}

/** `holdfast volume …` */
export function addVolume(program: Command): void {
  const volume = program
    .command('volume')
    .description(
      'create, list, inspect, export, import, move in, send, receive, rename and remove volumes',
    );
  addCreate(volume);
  addVolumeArchive(volume);
  addVolumeMoveIn(volume);
  addVolumeStream(volume);
  addVolumeAttach(volume);
  addVolumeRelease(volume);
  addVolumeFill(volume);
  addVolumeAccept(volume);
  addVolumeSet(volume);
  addVolumeRename(volume);
  volume
    .command('ls')
    .description('list the volumes, with what they use')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { volumes, isCurrent } = await admin('GET /v1/volumes');
      if (!isCurrent)
        output.progress(
          "no quorum confirms this list, so it may be out of date; see 'holdfast status'",
        );
      const activityOf = output.json ? await volumeActivities(admin) : () => undefined;
      const checked = await withCompleteness(admin, volumes);
      const nowMs = Date.now();
      const all = checked.map((one) => ({
        ...one,
        ...activityOf(one.name),
        backupCover: backupCover(one, nowMs),
      }));
      output.result(all, () =>
        table(
          ['NAME', 'SHARD', 'REPLICAS', 'USED', 'QUOTA', 'INODES', 'STATE', 'USED ON', 'BACKUP'],
          all.map((one) => [...row(one), backupCell(one, nowMs)]),
        ),
      );
    });
  addInspect(volume);
  volume
    .command('rm <name>')
    .description('move a volume to the trash; refused while it is used or not empty')
    .option('--force', 'also when it has files or snapshots, which are removed too')
    .action(async (name: string, options: { force?: boolean }, command: Command) => {
      const { admin, output } = contextOf(command);
      const request = { name, force: options.force, since: await sinceRevision(admin) };
      const removed = await admin('DELETE /v1/volumes/{name}', request);
      output.result({ removed: name, ...removed }, () => removedLines(name, removed));
    });
}

function addInspect(volume: Command): void {
  volume
    .command('inspect <name>')
    .description('show one volume, with its snapshots')
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, dataDirectory, output } = contextOf(command);
      const { volume: found } = await admin('GET /v1/volumes/{name}', { name });
      const snapshots = await listSnapshots(admin, name, {
        isMeasured: true,
        onProgress: (line) => output.progress(line),
      });
      const { copyChanges, nodes } = await admin('GET /v1/status');
      const copying = copyChanges.find(({ volume: changed }) => changed === name);
      const { number } = found;
      const voidFiles = readStaleFiles(mountsDirectory(), resolve(dataDirectory))(number);
      const completeness = await completenessOf(admin, name);
      // A shard that has just not answered is not asked again: the other facts are still wanted.
      const sharedMemory =
        completeness.unchecked === undefined
          ? (await admin('GET /v1/volumes/{name}/shared-memory', { name })).files
          : [];
      const activity = (await volumeActivities(admin))(name);
      const tiers = await admin('GET /v1/volumes/{name}/tiers', { name });
      const all = {
        tiers,
        ...found,
        ...activity,
        ...completeness,
        ...(copying && { copying }),
        snapshots,
        voidFiles,
        sharedMemory,
      };
      output.result(all, () => [
        ...describe(found, completeness, activity),
        ...tierLines(tiers, hostsWithout(found.policy.class, nodes)),
        ...(copying === undefined ? [] : [copyingText(copying)]),
        ...(voidFiles === 0
          ? []
          : [`${'stale:'.padEnd(FACT_COLUMNS)}${staleFilesText(voidFiles)}`]),
        ...sharedMemory.map(
          (use) => `${'shared memory:'.padEnd(FACT_COLUMNS)}${sharedMemoryText(use)}`,
        ),
        snapshots.length === 0 ? 'no snapshots' : countText(snapshots.length, 'snapshot'),
        ...snapshotLines(snapshots),
      ]);
    });
}

/** Where its bytes lie. `lacking`: the hosts without the class that it asks for. */
function tierLines(tiers: VolumeTierBytes, lacking: readonly string[]): string[] {
  const parts = [
    tiersText(tiers),
    ...(tiers.uncounted.length > 0 ? [`not counted yet: ${tiers.uncounted.join(', ')}`] : []),
    ...(lacking.length > 0 ? [`no disk of its class on ${lacking.join(', ')}`] : []),
  ];
  return [`${'all copies:'.padEnd(FACT_COLUMNS)}${parts.join('; ')}`];
}

/** How far its data is from the number of copies that it is to have. */
function copyingText({
  copies,
  missingBytes,
  surplusBytes,
  uncounted,
}: ShownStatus['copyChanges'][number]): string {
  const parts = [
    ...(missingBytes > 0 ? [`${bytesText(missingBytes)} still to be copied`] : []),
    ...(surplusBytes > 0 ? [`${bytesText(surplusBytes)} of copies still to be removed`] : []),
    ...(uncounted.length > 0 ? [`${uncounted.join(', ')} still to count`] : []),
  ];
  return `${'copying:'.padEnd(FACT_COLUMNS)}all data is to have ${countText(copies, 'copy', 'copies')}: ${parts.join(', ')}`;
}

function removedLines(name: string, { snapshots, until, isSpaceLow }: RemovedVolume): string[] {
  if (until === undefined) return [`volume ${name} is deleted for good${withSnapshots(snapshots)}`];
  return [
    `volume ${name} is in the trash${withSnapshots(snapshots)}`,
    `'holdfast trash restore ${name}' brings it back, until ${until}`,
    ...(isSpaceLow
      ? ["space is short, and the trash frees none until then; 'holdfast trash empty' does so now"]
      : []),
  ];
}

function addCreate(volume: Command): void {
  const create = volume
    .command('create <name> [setting...]')
    .description(
      'create a volume; success when it exists with the same options. Write those as --size 20G, or as size=20G',
    )
    .option(
      '--from <volume@snapshot>',
      'make it a clone of this snapshot: it is there at once, takes space only for what changes, and has the options of that volume',
    )
    .option(
      '--from-backup <repository:volume[@backup]>',
      'fill it with a backup: the latest one, or the one of this id or snapshot name. The repository is one that the cluster knows by name, or a place whose password is in the environment',
    )
    .option(
      '--import-volume <volume>',
      'fill it with all that a local Docker volume of this host has; no container may write to that one meanwhile',
    )
    .option(
      '--without-policy',
      'with --from-backup: use the defaults, not the limits, replicas and schedules that the volume had at the backup',
    )
    .option(
      '--shard <number>',
      'which shard keeps its metadata (default: the one with the fewest volumes; for a clone mostly that of the snapshot)',
      parseCount('--shard', 1, SHARD_MAX),
    );
  addPolicyOptions(create);
  create.action(
    async (name: string, settings: string[], options: CreateOptions, command: Command) => {
      const policy = policyAsked(options, settings);
      if (options.shard !== undefined && (options.importVolume ?? options.fromBackup) !== undefined)
        throw new HoldfastError(
          'BAD_REQUEST',
          '--shard cannot be used with --from-backup or --import-volume',
        );
      if (options.importVolume !== undefined)
        return createFromVolume(name, policy, options, command);
      if (options.fromBackup !== undefined) return createFromBackup(name, policy, options, command);
      const { admin, startingAdmin, output } = contextOf(command);
      const body = {
        name,
        policy,
        ...(options.from !== undefined && { from: options.from }),
        ...(options.shard !== undefined && { shard: options.shard }),
      };
      const { volume: made } = await askAnew(async () =>
        startingAdmin('POST /v1/volumes', { ...body, since: await sinceRevision(startingAdmin) }),
      );
      output.result(made, () => [
        `volume ${made.name} is ready (number ${made.number}, shard ${made.shard})`,
      ]);
      await tellOfTooFewPeers({ admin, output }, policy);
      await tellOfErasure({ admin, output }, policy, { ...DEFAULT_POLICY, ...policy });
    },
  );
}

async function createFromVolume(
  name: string,
  policy: Partial<VolumePolicy>,
  { importVolume: localVolume = '', from, fromBackup }: CreateOptions,
  command: Command,
): Promise<void> {
  if (from !== undefined || fromBackup !== undefined)
    throw new HoldfastError('BAD_REQUEST', 'give one of --from, --from-backup and --import-volume');
  const { createTakenOver } = await import('./volume-take-over.ts');
  await createTakenOver(contextOf(command), { name, localVolume, policy });
}

async function createFromBackup(
  name: string,
  policy: Partial<VolumePolicy>,
  options: CreateOptions,
  command: Command,
): Promise<void> {
  const source = parseBackupSource(options.fromBackup ?? '');
  const fixed = (['uid', 'gid', 'mode'] as const).filter((key) => policy[key] !== undefined);
  if (options.from !== undefined || fixed.length > 0)
    throw new HoldfastError(
      'BAD_REQUEST',
      `with --from-backup leave out ${options.from === undefined ? `${fixed.map((key) => `--${key}`).join(', ')}: the root gets the owner and mode that it had at the backup` : '--from'}`,
    );
  const { createRestored } = await import('./volume-from-backup.ts');
  const withPolicy = options.withoutPolicy !== true;
  await createRestored(contextOf(command), { name, source, policy, withPolicy });
}

function originText({ volumeName, snapshot, shard, ancestor }: VolumeOrigin): string {
  if (ancestor !== undefined) return `${volumeName}@${snapshot}, which has been deleted`;
  const where = shard === undefined ? '' : `, in shard ${shard}`;
  return `${volumeName}@${snapshot}${where}`;
}

function describe(
  volume: ShownVolume,
  completeness: Completeness,
  activity: VolumeActivity | undefined,
): string[] {
  const { name, number, shard, createdAt, attachedTo, policy, from, database } = volume;
  const facts = {
    name,
    ...(volume.formerNames && { formerly: volume.formerNames.join(', ') }),
    number: String(number),
    shard: String(shard),
    ...stateFacts(volume, completeness),
    used: usageText(volume),
    created: createdAt,
    ...(volume.restore !== undefined && { 'made from': backupSourceText(volume.restore.source) }),
    ...(volume.restore?.trouble !== undefined && { trouble: volume.restore.trouble }),
    ...(from !== undefined && { 'clone of': originText(from) }),
    ...(database !== undefined && {
      advice: databaseAdvice(name, database, policy.access === 'single'),
    }),
    'used on': attachedTo.join(', ') || 'no host',
    ...(activity && activityFacts(activity)),
    snapshots: scheduleText(volume),
    backups: backupText(volume),
    ...Object.fromEntries(
      POLICY_KEYS.map((key) => [policyField(key).option, valueText(key, policy[key])]),
    ),
    ...groupFacts(volume),
  };
  return Object.entries(facts).map(([fact, value]) => `${`${fact}:`.padEnd(FACT_COLUMNS)}${value}`);
}

function groupFacts(volume: VolumeRecord): { group: string; projects?: string } {
  const projects = projectsOf(volume);
  const group = groupsAmong([volume])[0]?.name ?? 'none';
  return { group, ...(projects.length > 0 && { projects: projects.join(', ') }) };
}

function usageText({ usedBytes, usedInodes }: ShownVolume): string {
  if (usedBytes === undefined || usedInodes === undefined)
    return 'not known: its shard does not answer';
  return `${bytesText(usedBytes)} in ${countText(usedInodes, 'inode')}`;
}

function stateFacts(
  volume: VolumeRecord,
  { incomplete, unchecked }: Completeness,
): Record<string, string> {
  const state = stateText(volume);
  if (state !== 'ready' && state !== 'incomplete') return { state };
  if (incomplete !== undefined) return { state: 'incomplete', why: incomplete };
  if (unchecked === undefined) return { state };
  return { state: `ready, unless it is incomplete, which could not be checked: ${unchecked}` };
}

function stateText({ state, restore, isLost, mark }: VolumeRecord): string {
  if (isLost === true && state === 'ready') return 'lost';
  if (mark !== undefined && state === 'ready') return 'incomplete';
  const isComplete = restore === undefined || restore.state === 'done';
  return state === 'ready' && !isComplete ? restoreText(restore) : state;
}

function backupCell(volume: ShownVolume & { backupCover: BackupCover }, nowMs: number): string {
  const { lastBackup, backupCover: cover } = volume;
  if (lastBackup === undefined || cover === 'off') return cover;
  const age = `${durationText(Math.max(0, nowMs - Date.parse(lastBackup.at)))} ago`;
  return cover === 'old' ? `old: ${age}` : age;
}

/** The file system of a block volume is full before it has reached the volume's size. */
function usedCell({ usedBytes, fileSystem: space }: ShownVolume): string {
  if (usedBytes === undefined) return '-';
  if (space === undefined) return bytesText(usedBytes);
  return `${bytesText(space.totalBytes - space.freeBytes)} (${bytesText(space.freeBytes)} free)`;
}

function copiesText({ replicas, erasure }: ShownVolume['policy']): string {
  return erasure ? `${replicas},erasure=${erasure}` : String(replicas);
}

function row(volume: ShownVolume & Completeness): string[] {
  return [
    volume.name,
    String(volume.shard),
    copiesText(volume.policy),
    usedCell(volume),
    bytesText(volume.policy.quotaBytes, 'none'),
    String(volume.usedInodes ?? '-'),
    volume.incomplete === undefined ? stateText(volume) : 'incomplete',
    volume.attachedTo.join(',') || '-',
  ];
}
