/** Watches the leases of sessions, and ends those that fell silent. */

import {
  hasEnded,
  nameOfVolume,
  openSessions,
  orphansToAnnounce,
  type StateSource,
} from '@holdfast/metadata';
import {
  type Command,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type OperationAnswer,
  type SessionId,
  type SessionNotice,
  type ShardId,
  type VolumeNumber,
  type VolumeRights,
} from '@holdfast/protocol';
import { scaled } from '../time-scale.ts';

/** The connection on which a session's last heartbeat arrived. */
export interface SessionChannel {
  readonly peer?: { readonly rights?: VolumeRights };
  notify(method: string, header: unknown): void;
}

/** Name of the notices on the wire; their header is {@link SessionNoticeHeader}. */
const SESSION_NOTICE = 'session.notice';

/** What goes over the wire for a notice. */
export interface SessionNoticeHeader {
  readonly shard: ShardId;
  readonly session: SessionId;
  readonly notice: SessionNotice;
}

type OrphansNotice = Extract<SessionNotice, { notice: 'orphans' }>;

interface Lease {
  /** The name of the session's host. */
  readonly host: string;
  /** The time of the last heartbeat, in milliseconds on the leader's clock. */
  heardAt: number;
  /** When the session was last notified of all its orphans, on the same clock. */
  announcedAt: number;
  channel: SessionChannel | undefined;
  isExpiring: boolean;
  /** Its expiry is in the log, and may be committed at any time. */
  isDoomed: boolean;
  /** If the session's process ends, another one will resume the session. */
  hasSuccessor: boolean;
  /** Its process has ended, and the successor has not yet sent a heartbeat. */
  isAway: boolean;
  /** Its last heartbeat said that its host is being upgraded. */
  isUpgrading: boolean;
  /** What was recorded in the shard for the next leader. Undefined when that is not known. */
  noted: Absence | undefined;
}

/** What the next leader must know to give a session its longer lease. */
interface Absence {
  readonly isAway: boolean;
  readonly isUpgrading: boolean;
}

const PRESENT: Absence = { isAway: false, isUpgrading: false };

/** What a heartbeat says of its session. */
export interface SessionHeartbeat {
  /** Another process will resume the session if this one ends. */
  readonly hasSuccessor: boolean;
  /** This process and the peer of its host are about to be replaced, while its files stay open. */
  readonly isUpgrading?: boolean;
}

/** Options of {@link SessionLeases}. */
export interface SessionLeasesOptions {
  readonly shard: ShardId;
  readonly state: StateSource;
  /** Milliseconds of a monotonic clock. */
  readonly now: () => number;
  /** Proposes expire-session for a session that was silent too long. An error with `isOutcomeUnknown` says that it may yet be committed. */
  readonly expire: (session: SessionId) => Promise<unknown>;
  /** Proposes note-absence. */
  readonly note: (session: SessionId, absence: Absence) => Promise<unknown>;
  /** Proposes release-orphans for a session that may not see their volume. */
  readonly releaseFor?: (session: SessionId, orphans: OrphansNotice) => Promise<unknown>;
  /** Called when notices can reach a session again. Earlier ones were lost. */
  readonly onConnected?: (session: SessionId) => void;
  /** Whether a host has a peer, and the cluster has judged that peer down. Default: never. */
  readonly isPeerDown?: ((host: string) => boolean) | undefined;
  readonly leaseMs?: number;
}

/** Milliseconds between sweeps of the leases, and twice that while all are renewed on time. A longer gap means that this process stalled. */
export const SWEEP_MS = 500;
/** Milliseconds after a heartbeat in which the next one is on time. */
const ROUTINE_MS = 1.5 * LIMITS.sessionKeepaliveMs;
/** Milliseconds after which a session is reminded of the orphans that it has not released. */
export const ANNOUNCE_MS = 30_000;

interface Orphan {
  readonly ino: InodeNumber;
  readonly isDirectory?: boolean;
}

function orphansNotice(volume: VolumeNumber, orphans: readonly Orphan[]): SessionNotice {
  const inos = orphans.map(({ ino }) => ino);
  const directories = orphans.filter(({ isDirectory }) => isDirectory).map(({ ino }) => ino);
  return { notice: 'orphans', volume, inos, ...(directories.length > 0 && { directories }) };
}

/**
 * The leader's in-memory record of which sessions are alive. A new leader grants every open session
 * a full lease. From the shard's state it only needs to know whose process had ended, because those
 * leases are longer.
 */
export class SessionLeases {
  readonly #options: SessionLeasesOptions;
  readonly #leaseMs: number;
  /** New orphans, gathered so that a batch costs each other host one notice and one commit. */
  readonly #removed: { by: SessionId; volume: VolumeNumber; orphans: Orphan[] }[] = [];
  #leases = new Map<SessionId, Lease>();
  #loading: Promise<void> | undefined;
  /** Sessions that ended while the open ones were being loaded. */
  readonly #endedMeanwhile = new Set<SessionId>();
  #sweptAt = 0;

  constructor(options: SessionLeasesOptions) {
    this.#options = options;
    this.#leaseMs = options.leaseMs ?? LIMITS.sessionLeaseMs;
  }

  /** Sessions that are open, as far as this leader knows. */
  get count(): number {
    return this.#leases.size;
  }

  /** Called when leadership begins, once the state includes everything acknowledged before. */
  lead(): void {
    this.resign();
    this.#sweptAt = this.#options.now();
    this.#loading = this.#load();
    this.#loading.catch(() => {});
  }

  async #load(): Promise<void> {
    const leases = this.#leases;
    const open = await openSessions(this.#options.state);
    for (const { session, host, ...noted } of open) {
      if (!this.#endedMeanwhile.has(session) && !leases.has(session)) {
        // The last leader may have been the upgraded host's peer, with no time to note the rest.
        const isAway = noted.isAway || noted.isUpgrading;
        leases.set(session, { ...this.#fresh(host), ...noted, isAway, noted });
      }
    }
    this.#endedMeanwhile.clear();
  }

  #fresh(host: string): Lease {
    const heardAt = this.#options.now();
    const now = { isExpiring: false, hasSuccessor: false, ...PRESENT, noted: PRESENT };
    return { host, heardAt, announcedAt: heardAt, channel: undefined, isDoomed: false, ...now };
  }

  /** Called when leadership ends. This peer no longer expires any session. */
  resign(): void {
    this.#leases = new Map();
    this.#endedMeanwhile.clear();
    this.#loading = undefined;
  }

  /** Whether a heartbeat on this channel only repeats the one of a moment ago, so that nothing waits for its answer. */
  isRoutine(session: SessionId, channel: SessionChannel, heartbeat: SessionHeartbeat): boolean {
    const lease = this.#leases.get(session);
    if (lease?.channel !== channel || heartbeat.isUpgrading === true) return false;
    const isSame = !lease.isUpgrading && lease.hasSuccessor === heartbeat.hasSuccessor;
    return isSame && this.#options.now() - lease.heardAt < ROUTINE_MS;
  }

  /**
   * Records a heartbeat, as of `arrivedAt`. Only a leader that has been confirmed since may call this. Notices go to
   * `channel` from now on. Throws SESSION_EXPIRED (with `hasEnded` in its detail, which is false for
   * an unknown session), NOT_LEADER, or NO_QUORUM while the session's expiry is being decided.
   */
  async heard(
    session: SessionId,
    channel: SessionChannel,
    { hasSuccessor, isUpgrading = false }: SessionHeartbeat,
    arrivedAt = this.#options.now(),
  ): Promise<void> {
    const loading = this.#loading;
    await loading;
    if (loading === undefined || loading !== this.#loading) throw new HoldfastError('NOT_LEADER');
    const lease = this.#leases.get(session);
    if (lease === undefined) {
      const detail = { hasEnded: hasEnded(this.#options.state, session) };
      throw new HoldfastError('SESSION_EXPIRED', undefined, { detail });
    }
    lease.heardAt = Math.max(lease.heardAt, arrivedAt);
    lease.hasSuccessor = hasSuccessor;
    lease.isAway = false;
    lease.isUpgrading = isUpgrading;
    // An acknowledgement would let the session trust its caches beyond its expiry.
    if (lease.isExpiring || lease.isDoomed)
      throw new HoldfastError('NO_QUORUM', 'the session is being ended');
    // At once, since this leader may be the peer that stops next.
    if (isUpgrading) await this.#note(session, lease);
    const isNew = lease.channel !== channel;
    // Orphans are announced again periodically. Their release may have been refused, or abandoned
    // in an outage, and nothing else would trigger a retry.
    if (!isNew && lease.heardAt - lease.announcedAt < ANNOUNCE_MS) return;
    lease.channel = channel;
    if (isNew) this.#options.onConnected?.(session);
    lease.announcedAt = lease.heardAt;
    const announced = this.#announceOrphans(session);
    if (isNew) await announced;
    // The heartbeat does not wait for a reminder. If one fails, the next makes up for it.
    else announced.catch(() => {});
  }

  /**
   * Records a closed connection; the lease continues. `isHostAlive` says that the other host closed
   * it. Then only the process is gone, and a session with a successor may stay silent for longer.
   */
  left(channel: SessionChannel, { isHostAlive }: { readonly isHostAlive: boolean }): void {
    for (const [session, lease] of this.#leases) {
      if (lease.channel !== channel) continue;
      lease.channel = undefined;
      lease.isAway = isHostAlive && lease.hasSuccessor;
      // At once: a leader that dies before it has recorded this leaves the session the short lease.
      void this.#note(session, lease);
    }
  }

  /**
   * Whether a session is waiting for its next process, and has been silent for `silentMs`. The
   * default is long enough that no process still trusts its caches.
   */
  isVacant(session: SessionId, silentMs = this.#leaseMs): boolean {
    const lease = this.#leases.get(session);
    return lease?.isAway === true && this.#options.now() - lease.heardAt > silentMs;
  }

  /** Whether a session is disconnected or late. It will soon either send a heartbeat or expire. */
  isSilent(session: SessionId): boolean {
    const lease = this.#leases.get(session);
    return lease?.channel === undefined || this.#options.now() - lease.heardAt > this.#leaseMs / 2;
  }

  async #announceOrphans(session: SessionId): Promise<void> {
    const orphans = await orphansToAnnounce(this.#options.state, session);
    // Split the list: the receiver treats an oversized message as corrupt and disconnects.
    for (const [volume, all] of Map.groupBy(orphans, (orphan) => orphan.volume)) {
      for (let at = 0; at < all.length; at += LIMITS.batchStepsMax)
        this.notify(session, orphansNotice(volume, all.slice(at, at + LIMITS.batchStepsMax)));
    }
  }

  /** Sends a notice to a session. The notice is lost if the session is not connected. */
  notify(session: SessionId, notice: SessionNotice): void {
    const header: SessionNoticeHeader = { shard: this.#options.shard, session, notice };
    const channel = this.#leases.get(session)?.channel;
    // Every session holds every orphan of the shard. One that fails to be released is announced again.
    if (notice.notice === 'orphans' && this.#isHidden(notice.volume, channel?.peer?.rights))
      this.#options.releaseFor?.(session, notice).catch(() => {});
    else channel?.notify(SESSION_NOTICE, header);
  }

  #isHidden(volume: VolumeNumber, rights: VolumeRights | undefined): boolean {
    if (rights === undefined) return false;
    const name = nameOfVolume(this.#options.state, volume);
    return name === undefined || !rights.allows('read', name);
  }

  /** Called for each applied command. */
  applied(command: Command, { orphan: ino, attributes, replaced }: OperationAnswer): void {
    if (this.#loading === undefined) return;
    const { operation, session, volume } = command;
    if (operation.op === 'open-session' && !this.#leases.has(session)) {
      this.#leases.set(session, this.#fresh(operation.host));
    }
    if (operation.op === 'close-session') this.#ended(session);
    if (operation.op === 'expire-session') {
      this.notify(operation.expired, { notice: 'expired' });
      this.#ended(operation.expired);
    }
    if (ino === undefined) return;
    const orphan = { ino, isDirectory: (replaced ?? attributes)?.kind === 'directory' };
    const last = this.#removed.at(-1);
    if (last === undefined) queueMicrotask(() => this.#announceRemoved());
    if (
      last?.by === session &&
      last.volume === volume &&
      last.orphans.length < LIMITS.batchStepsMax
    )
      last.orphans.push(orphan);
    else this.#removed.push({ by: session, volume, orphans: [orphan] });
  }

  #announceRemoved(): void {
    for (const { by, volume, orphans } of this.#removed.splice(0)) {
      const notice = orphansNotice(volume, orphans);
      // The session that removed the last name learns it from its answer.
      for (const other of this.#leases.keys()) if (other !== by) this.notify(other, notice);
    }
  }

  #ended(session: SessionId): void {
    this.#leases.delete(session);
    this.#endedMeanwhile.add(session);
  }

  /**
   * Records a change of a session's {@link Absence} in the shard. Never rejects: the next sweep tries
   * again.
   */
  async #note(session: SessionId, lease: Lease): Promise<void> {
    const { isAway, isUpgrading, noted } = lease;
    if (isAway === noted?.isAway && isUpgrading === noted.isUpgrading) return;
    lease.noted = { isAway, isUpgrading };
    await this.#options.note(session, lease.noted).catch(() => {
      lease.noted = undefined;
    });
  }

  /** Ends the sessions that were silent too long. Returns the milliseconds until it is to be called again. */
  sweep(): number {
    const now = this.#options.now();
    // If this process stalled, heartbeats may be waiting unread. Do not count that time as silence.
    const stalledMs = Math.max(0, now - this.#sweptAt - 2 * SWEEP_MS);
    this.#sweptAt = now;
    for (const [session, lease] of this.#leases) {
      lease.heardAt += stalledMs;
      void this.#note(session, lease);
      // A dying host may still close its connections. Its peer being down distinguishes that from a
      // restart of the daemon.
      const isRestarting = lease.isAway && this.#options.isPeerDown?.(lease.host) !== true;
      const silenceMs =
        isRestarting || lease.isUpgrading ? scaled(LIMITS.sessionReturnMs) : this.#leaseMs;
      const isDue = lease.isDoomed || now - lease.heardAt > silenceMs;
      if (lease.isExpiring || !isDue) continue;
      lease.isExpiring = true;
      this.#options.expire(session).then(
        () => {},
        (error: unknown) => {
          lease.isExpiring = false;
          lease.isDoomed ||=
            error instanceof HoldfastError && error.detail['isOutcomeUnknown'] === true;
        },
      );
    }
    const isLate = ({ heardAt }: Lease): boolean => now - heardAt > this.#leaseMs / 2;
    return this.#leases.values().some(isLate) ? SWEEP_MS : 2 * SWEEP_MS;
  }
}
