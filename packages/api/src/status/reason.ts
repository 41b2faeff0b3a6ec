/** The reasons that the status can give. docs/troubleshooting.md explains each. */
import { CLUSTER, type Subject } from './subject.ts';

/** Alerts and scripts go by these codes, so none is renamed. */
export const REASON_CODES = [
  'authority.missed',
  'authority.replacing',
  'backup.damaged',
  'backup.failing',
  'backup.gone',
  'backup.lock-ending',
  'backup.missing',
  'backup.overdue',
  'bucket.failing',
  'bucket.unclaimed',
  'build.refused',
  'builds.mixed',
  'class.missing',
  'cluster.silent',
  'cluster.split',
  'copies.changing',
  'copies.impossible',
  'copies.single',
  'data.absent',
  'data.lost',
  'disk.failed',
  'disk.full',
  'disk.hanging',
  'disk.missing',
  'disk.stuck',
  'erasure.degraded',
  'erasure.impossible',
  'group.apart',
  'history.forked',
  'hook.failed',
  'host.refused',
  'level.raisable',
  'level.raising',
  'map.absent',
  'metadata.fetching',
  'mirror.behind',
  'mirror.split-brain',
  'packets.dropped',
  'part.down',
  'part.restarting',
  'part.starting',
  'partitions.moving',
  'peer.down',
  'peer.draining',
  'peer.out',
  'peer.silent',
  'peer.slow',
  'peer.went-back',
  'peers.few',
  'peers.too-few',
  'port.closed',
  'recovery.unfinished',
  'repair.behind',
  'schedule.late',
  'server.refused',
  'shard.behind',
  'shard.growing',
  'shard.halted',
  'shard.leaderless',
  'shard.lost',
  'snapshot.forgotten',
  'space.full',
  'space.low',
  'status.restricted',
  'synced.thin',
  'trash.space-low',
  'volume.blocked',
  'volume.full',
  'volume.hidden',
  'volume.incomplete',
  'volume.lost',
  'volume.moving-in',
  'volume.not-grown',
  'volume.read-only',
  'volume.restore-failed',
  'volume.stalled',
  'worker.failing',
] as const;

export type ReasonCode = (typeof REASON_CODES)[number];

/** Something an operator should know. */
export interface StatusReason {
  readonly code: ReasonCode;
  readonly message: string;
  /** What to do next. */
  readonly fix: string;
  /** Absent: the whole cluster. */
  readonly subject?: Subject;
  /** All volumes that it concerns, other than its subject. The message may name only the first. */
  readonly volumes?: readonly string[];
  /** The next step as a command. It is never one that deletes data: `fix` names those, with their conditions. */
  readonly command?: string;
}

/** A reason as the status shows it. The worst severity is the health, and 'info' does not count. */
export interface RatedReason extends StatusReason {
  readonly severity: 'error' | 'warning' | 'info';
  readonly subject: Subject;
}

/** The names of the volumes that a reason is about, or concerns. */
export function volumesOf({ subject, volumes = [] }: StatusReason): readonly string[] {
  return subject?.kind === 'volume' && subject.name ? [subject.name, ...volumes] : volumes;
}

/** Gives reasons their severity. */
export function rated(
  severity: RatedReason['severity'],
  reasons: readonly StatusReason[],
): RatedReason[] {
  return reasons.map((reason) => ({ subject: CLUSTER, ...reason, severity }));
}

/** Volumes that are told one by one, or that a message names. */
const VOLUMES_SHOWN = 8;

/** The first few reasons of one code, and one that counts the other volumes. */
export function shortened(
  code: ReasonCode,
  reasons: readonly StatusReason[],
): readonly StatusReason[] {
  if (reasons.length <= VOLUMES_SHOWN) return reasons;
  const message = `and ${reasons.length - VOLUMES_SHOWN} more volumes`;
  const fix = "see 'holdfast --json status'";
  const volumes = reasons.slice(VOLUMES_SHOWN).flatMap(volumesOf);
  return [...reasons.slice(0, VOLUMES_SHOWN), { code, message, fix, volumes }];
}

/** For people: "volume 'a'", "volumes 'a', 'b' and 3 more". */
export function volumesText(names: readonly string[]): string {
  const shown = names.slice(0, VOLUMES_SHOWN).map((name) => `'${name}'`);
  const more = names.length - shown.length;
  return `${names.length === 1 ? 'volume' : 'volumes'} ${shown.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}
