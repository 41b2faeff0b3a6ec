/** Mirrors: groups of volumes that a second cluster keeps a copy of. See docs/decisions/0054-mirrors.md. Since feature level 3. */
import type { VolumePolicy } from './volume-policy.ts';

/**
 * What a cluster is to a mirror. Only on a `primary` can the volumes be written. A `demoted` one waits for its partner to fetch
 * the last changes, and a `promoting` one is putting its copies back to the last whole round.
 */
export const MIRROR_ROLES = ['primary', 'demoted', 'standby', 'promoting'] as const;
export type MirrorRole = (typeof MIRROR_ROLES)[number];

/** One instant of a mirror's volumes. */
export interface MirrorRound {
  /** Its name in each of the volumes, on both clusters. */
  readonly snapshot: string;
  /** ISO 8601, by the primary's clock. All that was acknowledged before is in it. */
  readonly at: string;
  readonly volumes: readonly string[];
  /** It was taken after the demotion, so whoever has it has everything. */
  readonly isFinal?: boolean;
}

/** What the primary decides. */
export interface MirrorPace {
  /** Milliseconds from one round to the next. */
  readonly intervalMs: number;
  /** 0: no limit. */
  readonly bytesPerSecond: number;
}

/** What one cluster says of itself to the other. */
export interface MirrorSide {
  readonly clusterId: string;
  readonly role: MirrorRole;
  /** Why its work fails; '' while it does not. */
  readonly problem: string;
}

/** How to join the partner as a client. */
export interface MirrorInvitation {
  readonly token: string;
  /** host:port of its peers' gRPC. */
  readonly addresses: readonly string[];
}

/** A client's identity in the partner, with its key. */
export interface MirrorAccess {
  /** The text of each file of a data directory's `identity`, and of its `VERSION`, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** host:port of the wire of the partner's peers, as they were last seen. */
  readonly addresses: readonly string[];
}

/** The options of a primary's volume that its copy gets when it becomes writable. */
export interface MirrorOptions {
  readonly volume: string;
  /** A `snapshotSchedule` of '' says that the volume has opted out of default schedules. */
  readonly policy: Partial<VolumePolicy>;
  /** Those that this cluster could not honour at the last round, for people. */
  readonly unmet: readonly string[];
}

/** A mirror as one of its two clusters keeps it. It has secrets. */
export interface MirrorRecord extends MirrorPace {
  readonly name: string;
  /** Random, and the same on both clusters. */
  readonly id: string;
  /** Counts its changes, from 1. */
  readonly revision: number;
  readonly volumes: readonly string[];
  readonly role: MirrorRole;
  /** ISO 8601: when it was made, or got its role. */
  readonly since: string;
  /** The id of this cluster's token that admits the partner. */
  readonly token: string;
  /** The newest round that the standby has whole. */
  readonly synced?: MirrorRound;
  /** On the primary: the newest round that it has taken. */
  readonly taken?: MirrorRound;
  /** As it was last heard. */
  readonly partner?: MirrorSide;
  /** This cluster was promoted by force, and has not heard its partner since. */
  readonly isAlone?: boolean;
  readonly problem: string;
  /** The copy that the problem is about, if it can only be fetched anew. */
  readonly stuckCopy?: string;
  /** On a standby, as of the last round. Since feature level 4. */
  readonly options?: readonly MirrorOptions[];
  /** For the partner, until it has got it. */
  readonly offered?: MirrorInvitation;
  /** From the partner, until it is used. */
  readonly invitation?: MirrorInvitation;
  readonly access?: MirrorAccess;
}

/** Whether both clusters have been writable since their last common round. */
export function isSplitBrain({ role, partner }: Pick<MirrorRecord, 'role' | 'partner'>): boolean {
  return (role === 'primary' || role === 'demoted') && partner?.role === 'primary';
}

/** What a cluster tells its partner of itself. */
export function sideOf(clusterId: string, { role, problem }: MirrorRecord): MirrorSide {
  return { clusterId, role, problem };
}
