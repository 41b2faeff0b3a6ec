/** The tables of `holdfast status`, and which reasons each of them explains. */
import type { ShownPeer } from '@holdfast/api/shapes/peer';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import { bytesText, countText, durationText, periodText, trashText } from '@holdfast/protocol';
import { buildLines } from '../build-lines.ts';
import { diskLines } from '../disk-lines.ts';
import { mirrorLines } from '../mirror-lines.ts';
import { table } from '../output.ts';
import { stateWord } from './peer-lines.ts';

type JobStatus = NonNullable<ShownStatus['backups'][number]['job']>;

interface Detail {
  /** The codes of the reasons that bring it up. */
  readonly explains?: RegExp;
  /** None, or an empty line and the rest. */
  readonly lines: (status: ShownStatus, nowMs: number) => string[];
}

const DETAILS: readonly Detail[] = [
  { explains: /^(peer|part|space|repair|disk)\./, lines: hostLines },
  {
    explains: /^(disk|class|space)\./,
    lines: ({ nodes }) =>
      nodes.some(({ disks = [] }) => disks.length > 1) ? ['', ...diskLines(nodes)] : [],
  },
  { explains: /^(shard|metadata)\./, lines: shardLines },
  { lines: mapLines },
  { explains: /^builds?\./, lines: ({ builds }) => buildLines(builds) },
  { explains: /^schedule\./, lines: scheduleLines },
  { explains: /^backup\.(overdue|failing|gone|damaged)$/, lines: backupLines },
  { explains: /^backup\.(failing|damaged)$/, lines: repositoryLines },
  { explains: /^volume\.restore-failed$/, lines: restoreLines },
  {
    explains: /^mirror\./,
    lines: ({ mirrors }) => (mirrors === undefined ? [] : ['', ...mirrorLines(mirrors)]),
  },
  { explains: /^(trash|space)\./, lines: trashLines },
];

/** All tables if `isVerbose`, or else those that explain one of the reasons. */
export function detailLines(status: ShownStatus, isVerbose: boolean, nowMs: number): string[] {
  const reasons = [...status.reasons, ...status.reminders];
  return DETAILS.filter(
    ({ explains }) => isVerbose || reasons.some(({ code }) => explains?.test(code)),
  ).flatMap(({ lines }) => lines(status, nowMs));
}

function hostLines(status: ShownStatus): string[] {
  const partNames = partNamesOf(status.nodes);
  return [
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
  ];
}

function shardLines(status: ShownStatus): string[] {
  return [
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
  ];
}

function mapLines({ epoch, partitions: { moving } }: ShownStatus): string[] {
  const state = moving === 0 ? 'all partitions in place' : `${moving} partitions moving`;
  return ['', `map epoch ${epoch}, ${state}`];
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

function trashLines({ trash }: ShownStatus): string[] {
  if (trash === undefined || trash.volumes === 0) return [];
  const { oldest } = trash;
  if (oldest === undefined) return ['', `trash: ${trashText(trash)}, which clones keep`];
  return [
    '',
    `trash: ${trashText(trash)}; the first, '${oldest.volume}', is deleted on ${oldest.until}`,
  ];
}
