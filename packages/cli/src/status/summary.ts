/** The lines that `holdfast status` always prints. */
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import { bytesText, countText, durationText } from '@holdfast/protocol';

/** The status lists the backups of at most so many volumes. */
const BACKUPS_LISTED = 256;

/** The health with its reasons, and then a line each for space, backups, every locked repository, encryption and every mirror. */
export function summaryLines(status: ShownStatus, nowMs: number): string[] {
  const hosts = countText(status.nodes.length, 'peer');
  const volumes =
    status.volumes === undefined ? 'volumes unknown' : countText(status.volumes, 'volume');
  return [
    `cluster ${status.clusterId}: ${status.health}, ${hosts}, ${volumes}`,
    ...[...status.reasons, ...status.reminders].flatMap(({ code, message, fix }) => [
      `  ${code}: ${message}`,
      `    next: ${fix}`,
    ]),
    ...status.work.map(workLine),
    `space: ${spaceText(status)}`,
    `backups: ${backupsText(status, nowMs)}`,
    ...status.repositories.flatMap(lockLines),
    ...encryptionLines(status),
    ...(status.mirrors ?? []).map(mirrorLine),
  ];
}

function workLine({ message, done, leftMs }: ShownStatus['work'][number]): string {
  const progress = [
    ...(done === undefined ? [] : [`${Math.floor(100 * done)} % done`]),
    ...(leftMs === undefined ? [] : [`about ${durationText(leftMs)} left`]),
  ];
  return `  under way: ${message}${progress.length === 0 ? '' : ` (${progress.join(', ')})`}`;
}

/** Of the peers that take data and have answered. */
function spaceText({ nodes }: ShownStatus): string {
  const told = nodes
    .flatMap(({ name, space, isWitness, isDrained }) =>
      space === undefined || isWitness || isDrained ? [] : [{ name, ...space }],
    )
    .toSorted((a, b) => a.freeBytes - b.freeBytes);
  const [fullest] = told;
  if (fullest === undefined) return 'unknown';
  const sum = (key: 'freeBytes' | 'totalBytes'): string =>
    bytesText(told.reduce((bytes, peer) => bytes + peer[key], 0));
  const all = `${sum('freeBytes')} of ${sum('totalBytes')} free`;
  if (told.length === 1) return `${all} on ${fullest.name}`;
  return `${all} on ${told.length} peers, least on ${fullest.name} (${bytesText(fullest.freeBytes)})`;
}

/** Names the volume whose last backup is the oldest. */
function backupsText({ backups, shards, volumes }: ShownStatus, nowMs: number): string {
  const isLed =
    volumes !== undefined && shards.some(({ shard, leader }) => shard === 0 && leader !== 0);
  if (backups.length === 0) return isLed ? 'none' : 'unknown';
  const made = backups
    .flatMap(({ volume, last }) =>
      last === undefined ? [] : [{ volume, atMs: Date.parse(last.at) }],
    )
    .toSorted((a, b) => a.atMs - b.atMs);
  const [oldest] = made;
  if (oldest === undefined) return 'none yet';
  const age = durationText(Math.max(0, nowMs - oldest.atMs));
  const waiting = backups.length - made.length;
  return [
    `of ${countText(made.length, 'volume')}, the oldest ${age} ago (${oldest.volume})`,
    ...(waiting > 0 ? [`none yet of ${waiting} more`] : []),
    ...(backups.length >= BACKUPS_LISTED ? ["'holdfast volume ls' has the other volumes"] : []),
  ].join('; ');
}

/** Nothing for a repository without Object Lock. */
function lockLines({ name, lock }: ShownStatus['repositories'][number]): string[] {
  if (lock === undefined) return [];
  const until = lock.until?.slice(0, 16).replace('T', ' ');
  return [
    `  '${name}' is locked${until ? ` until ${until} UTC` : '; its first renewal tells until when'}`,
  ];
}

/** Nothing where no host is encrypted. */
function encryptionLines({ nodes }: ShownStatus): string[] {
  if (nodes.every(({ encryption }) => encryption === undefined)) return [];
  const states = nodes.map(
    ({ name, space, encryption }) =>
      `${name} ${encryption ?? (space === undefined ? 'unknown' : 'none')}`,
  );
  return [`encryption at rest: ${states.join(', ')}`];
}

function mirrorLine(mirror: MirrorStatus): string {
  const { name, role, problem } = mirror;
  return `mirror ${name}: ${role} here, ${standbyText(mirror)}${problem ? `; ${problem}` : ''}`;
}

function standbyText({ lagMs, isSplitBrain, isAlone, partner }: MirrorStatus): string {
  if (isSplitBrain) return 'split-brain';
  if (isAlone) return 'and the other cluster has not been heard since';
  if (lagMs !== undefined) return `the standby is ${durationText(lagMs)} behind`;
  return partner === undefined ? 'no standby has joined' : 'the first copy is under way';
}
