import type { ShownPeer } from '@holdfast/api/shapes/peer';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import { rated } from '@holdfast/api/status/reason';
import { processUsing } from '@holdfast/data-directory/process-using';
import { UnsupervisedMounts } from '@holdfast/host/mounts/unsupervised-mounts';
import {
  bytesText,
  countText,
  durationText,
  HoldfastError,
  holdingsText,
  isEmpty,
  periodText,
  trashText,
} from '@holdfast/protocol';
import type { Command } from 'commander';
import { buildLines } from '../build-lines.ts';
import { type CommandContext, contextOf } from '../context.ts';
import { diskLines } from '../disk-lines.ts';
import { EXIT } from '../failures.ts';
import { mirrorLines } from '../mirror-lines.ts';
import { table } from '../output.ts';

type JobStatus = NonNullable<ShownStatus['backups'][number]['job']>;

/** `holdfast status` */
export function addStatus(program: Command): void {
  program
    .command('status')
    .description(
      'show the health of the cluster, its hosts and shards; exits with 6 if that is error',
    )
    .option('--wait', 'wait until all is well, for up to 10 minutes, and report what is not')
    .action(async (options: { wait?: boolean }, command: Command) => {
      const context = contextOf(command);
      const told =
        options.wait === true ? await soundStatus(context) : await context.admin('GET /v1/status');
      const status = await withDeadMounts(told, context.dataDirectory);
      context.output.result(status, () => statusLines(status));
      if (status.health === 'error') process.exitCode = EXIT.unhealthy;
    });
}

/** Adds the dead mounts of a host that has joined as a client: it has no peer that would tell of them. */
async function withDeadMounts(status: ShownStatus, dataDirectory: string): Promise<ShownStatus> {
  const mounts = new UnsupervisedMounts(dataDirectory);
  await mounts.look();
  if (mounts.down.length === 0 || processUsing(dataDirectory) !== undefined) return status;
  const [{ downParts }, { loadIdentity }] = await Promise.all([
    import('@holdfast/control/health/host-parts'),
    import('@holdfast/client/identity'),
  ]);
  const { name } = await loadIdentity(dataDirectory);
  const dead = rated('error', downParts({ name, parts: mounts.down }, []));
  return { ...status, health: 'error', reasons: [...dead, ...status.reasons] };
}

/** Milliseconds that `--wait` waits, and between two looks. */
const WAIT_MS_MAX = 600_000;
const LOOK_MS = 250;

/** The status when the cluster's health is ok. DEADLINE when it does not become so. */
async function soundStatus({ startingAdmin, output }: CommandContext): Promise<ShownStatus> {
  const deadline = performance.now() + WAIT_MS_MAX;
  let told = '';
  for (;;) {
    const status = await startingAdmin('GET /v1/status');
    if (status.health === 'ok') return status;
    const reasons = status.reasons.map(({ message }) => message).join('; ');
    if (performance.now() > deadline)
      throw new HoldfastError('DEADLINE', `not all is well after 10 minutes: ${reasons}`);
    if (reasons !== told) output.progress(`waiting: ${reasons}`);
    told = reasons;
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

/** What `holdfast status` prints. */
export function statusLines(status: ShownStatus): string[] {
  const moving =
    status.partitions.moving === 0
      ? 'all partitions in place'
      : `${status.partitions.moving} partitions moving`;
  const volumes =
    status.volumes === undefined ? 'volumes unknown' : countText(status.volumes, 'volume');
  const partNames = partNamesOf(status.nodes);
  return [
    `cluster ${status.clusterId}: ${status.health}, map epoch ${status.epoch}, ${volumes}, ${moving}`,
    ...[...status.reasons, ...status.reminders].flatMap(({ code, message, fix }) => [
      `  ${code}: ${message}`,
      `    next: ${fix}`,
    ]),
    ...status.work.map(workLine),
    '',
    ...table(
      [
        'NODE',
        'NAME',
        'STATE',
        'FREE',
        'OF',
        'BEHIND',
        'MISSING',
        ...partNames.map((name) => name.toUpperCase()),
      ],
      status.nodes.map((node) => [
        String(node.number),
        node.name,
        node.isWitness ? `${stateWord(node)}, witness` : stateWord(node),
        ...(node.space === undefined
          ? ['-', '-']
          : [bytesText(node.space.freeBytes), bytesText(node.space.totalBytes)]),
        ...(node.repair === undefined
          ? ['-', '-']
          : [`${node.repair.behindPartitions} partitions`, `${node.repair.missingChunks} chunks`]),
        ...partNames.map((name) => node.parts?.find((part) => part.name === name)?.state ?? '-'),
      ]),
    ),
    ...(status.nodes.some(({ disks = [] }) => disks.length > 1)
      ? ['', ...diskLines(status.nodes)]
      : []),
    '',
    ...table(
      ['SHARD', 'LEADER', 'MEMBERS', 'TERM', 'COMMIT', 'APPLIED'],
      status.shards.map((shard) => [
        shard.shard === 0 ? '0 (system)' : String(shard.shard),
        shard.leader === 0 ? 'none' : String(shard.leader),
        shard.members.join(','),
        String(shard.term),
        String(shard.commit),
        String(shard.applied),
      ]),
    ),
    ...encryptionLines(status.nodes),
    ...buildLines(status.builds),
    ...scheduleLines(status),
    ...backupLines(status, Date.now()),
    ...repositoryLines(status),
    ...restoreLines(status),
    ...(status.mirrors === undefined ? [] : ['', ...mirrorLines(status.mirrors)]),
    ...trashLines(status),
  ];
}

/** Nothing where no host is encrypted. */
function encryptionLines(nodes: readonly ShownPeer[]): string[] {
  if (nodes.every(({ encryption }) => encryption === undefined)) return [];
  const states = nodes.map(
    ({ name, space, encryption }) =>
      `${name} ${encryption ?? (space === undefined ? 'unknown' : 'none')}`,
  );
  return ['', `encryption at rest: ${states.join(', ')}`];
}

function workLine({ message, done, leftMs }: ShownStatus['work'][number]): string {
  const progress = [
    ...(done === undefined ? [] : [`${Math.floor(100 * done)} % done`]),
    ...(leftMs === undefined ? [] : [`about ${durationText(leftMs)} left`]),
  ];
  return `  under way: ${message}${progress.length === 0 ? '' : ` (${progress.join(', ')})`}`;
}

/** Each part that some host reports gets a column. */
function partNamesOf(nodes: readonly ShownPeer[]): string[] {
  return [...new Set(nodes.flatMap(({ parts = [] }) => parts.map(({ name }) => name)))].sort();
}

/** Said of what a volume that is incomplete keeps from being done. */
const WAITS = 'waits until the volume is filled';

/** Schedules shown to people; programs see up to 256. */
const SCHEDULES_SHOWN = 20;

function scheduleLines({ schedules }: ShownStatus): string[] {
  if (schedules.length === 0) return [];
  const rows = schedules
    .slice(0, SCHEDULES_SHOWN)
    .map(({ volume, schedule, made = 'none yet', madeAt = '-', nextAt = '-', isLate, waits }) => [
      volume,
      schedule,
      made,
      madeAt,
      [...(isLate ? ['late'] : []), ...(waits === undefined ? [] : [WAITS])].join(', ') || nextAt,
    ]);
  const rest = schedules.length - rows.length;
  return [
    '',
    ...table(['VOLUME', 'SCHEDULE', 'LAST SNAPSHOT', 'MADE', 'NEXT'], rows),
    ...(rest > 0 ? [`and ${rest} more; see 'holdfast --json status'`] : []),
  ];
}

/** Backups shown to people; programs see up to 256. */
const BACKUPS_SHOWN = 20;

function backupLines({ backups, reasons }: ShownStatus, nowMs: number): string[] {
  if (backups.length === 0) return [];
  const gone = new Set(
    reasons.flatMap(({ code, volumes = [] }) => (code === 'backup.gone' ? volumes : [])),
  );
  const rows = backups
    .slice(0, BACKUPS_SHOWN)
    .map(({ volume, periodMs, last, verification, isOverdue, job }) => [
      volume,
      periodText(periodMs ?? 0),
      last === undefined ? 'none' : `${durationText(Math.max(0, nowMs - Date.parse(last.at)))} ago`,
      last === undefined ? '-' : bytesText(last.bytes),
      last === undefined ? '-' : bytesText(last.bytesSent),
      verification === undefined ? 'no' : countText(verification.problems, 'problem'),
      job?.nextAt ?? '-',
      [gone.has(volume) ? 'gone' : isOverdue ? 'overdue' : 'ok', ...jobText(job)]
        .reverse()
        .join(', '),
    ]);
  const rest = backups.length - rows.length;
  return [
    '',
    ...table(
      ['VOLUME', 'OVERDUE AFTER', 'LAST', 'SIZE', 'SENT', 'VERIFIED', 'NEXT', 'STATE'],
      rows,
    ),
    ...(rest > 0 ? [`and ${rest} more; see 'holdfast --json status'`] : []),
  ];
}

/** What a job does now, or why it does not. */
function jobText(job: JobStatus | undefined): string[] {
  if (job?.running !== undefined) {
    const { host, progress } = job.running;
    const { bytes = 0, bytesExpected } = progress ?? {};
    const of = bytesExpected === undefined ? '' : ` of ${bytesText(bytesExpected)}`;
    return [`runs on ${host}${progress === undefined ? '' : `: ${bytesText(bytes)}${of}`}`];
  }
  if (job?.waits !== undefined) return [WAITS];
  return job === undefined || job.failures === 0 ? [] : [`failed ${job.failures} times`];
}

function repositoryLines({ repositories }: ShownStatus): string[] {
  if (repositories.length === 0) return [];
  const cells = (job: JobStatus | undefined): string[] => [
    job === undefined ? 'no schedule' : (job.doneAt ?? 'never'),
    job?.nextAt ?? '-',
  ];
  const rows = repositories
    .slice(0, BACKUPS_SHOWN)
    .map(({ name, prune, verify, verification }) => [
      name,
      ...cells(prune),
      ...cells(verify),
      [
        verification === undefined ? 'not verified' : countText(verification.problems, 'problem'),
        ...jobText(prune),
        ...jobText(verify),
      ].join(', '),
    ]);
  const rest = repositories.length - rows.length;
  return [
    '',
    ...table(['REPOSITORY', 'PRUNED', 'NEXT', 'VERIFIED', 'NEXT', 'STATE'], rows),
    ...(rest > 0 ? [`and ${rest} more; see 'holdfast --json status'`] : []),
  ];
}

/** Restores shown to people; programs see up to 256. */
const RESTORES_SHOWN = 20;

function restoreLines({ restores }: ShownStatus): string[] {
  if (restores.length === 0) return [];
  const rows = restores
    .slice(0, RESTORES_SHOWN)
    .map(({ volume, from, state, percent, host = '-' }) => [
      volume,
      from,
      state,
      percent === undefined ? '-' : `${percent} %`,
      host,
    ]);
  const rest = restores.length - rows.length;
  return [
    '',
    ...table(['VOLUME', 'FROM', 'STATE', 'DONE', 'ON'], rows),
    ...(rest > 0 ? [`and ${rest} more; see 'holdfast --json status'`] : []),
  ];
}

/** A peer that is overloaded is not called dead. */
function stateWord({ state, isSlow }: ShownPeer): string {
  return isSlow && state !== 'draining' && state !== 'out' ? 'slow' : state;
}

function peerStateText(peer: ShownPeer): string {
  const { isWitness, left, parts = [] } = peer;
  const rest = left === undefined ? [] : [isEmpty(left) ? 'empty' : `${holdingsText(left)} left`];
  const failing = parts.filter((part) => part.state !== 'up');
  return [
    stateWord(peer),
    ...(isWitness ? ['witness'] : []),
    ...rest,
    ...failing.map((part) => `${part.name} ${part.state}`),
  ].join(', ');
}

/** What `holdfast node ls` prints. `-`: nobody could tell. */
export function nodeLines(nodes: readonly ShownPeer[]): string[] {
  return table(
    ['NODE', 'NAME', 'STATE', 'ZONE', 'EPOCH', 'LAST SEEN', 'ADDRESS'],
    nodes.map((node) => [
      String(node.number),
      node.name,
      peerStateText(node),
      node.zone,
      node.epoch === undefined ? '-' : String(node.epoch),
      node.silentMs === undefined ? '-' : `${durationText(node.silentMs)} ago`,
      node.wireAddress,
    ]),
  );
}

function trashLines({ trash }: ShownStatus): string[] {
  if (trash === undefined || trash.volumes === 0) return [];
  const { oldest } = trash;
  if (oldest === undefined) return ['', `trash: ${trashText(trash)}, which clones keep`];
  return [
    '',
    `trash: ${trashText(trash)}; the first, '${oldest.volume}', is deleted on ${oldest.until}`,
  ];
}
