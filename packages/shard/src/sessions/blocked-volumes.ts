/** Finds the volumes that wait for one session for longer than programs do. */
import {
  holdingsOfSession,
  hostOfSession,
  ownerOfSession,
  type StateReader,
} from '@holdfast/metadata';
import {
  type Command,
  describeFailure,
  HoldfastError,
  type SessionId,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { Recallable } from '../delegations/recalls.ts';
import type { SessionLeases } from './leases.ts';

/** A volume that other hosts cannot use, or cannot change, because of one session. */
export interface BlockedVolume {
  readonly shard: ShardId;
  /**
   * The volume's name. If absent, the entry covers all the session's delegations in the shard, none
   * of which anybody has asked for yet.
   */
  readonly volume?: string;
  /** The session's host, as the session has named it. */
  readonly host: string;
  /** The certificate that opened the session: `node/NUMBER`, `client/SERIAL` or `admin/SERIAL`. */
  readonly owner: string;
  /** How long it has been blocked. */
  readonly seconds: number;
  /** Why the session cannot be ended although it is silent. Absent: it sends heartbeats, but does not answer a recall. */
  readonly failure?: string;
}

/** What {@link BlockedVolumes} works with. */
export interface BlockedVolumesOptions {
  readonly shard: ShardId;
  readonly state: StateReader;
  readonly leases: Pick<SessionLeases, 'notify' | 'isVacant'>;
  /** Milliseconds of a monotonic clock. */
  readonly now: () => number;
  /** Milliseconds after which a volume counts as blocked. */
  readonly afterMs: number;
  /** Called once for each volume that becomes blocked. */
  readonly onBlocked: ((blocked: BlockedVolume) => void) | undefined;
}

/** Milliseconds between repeats of a recall that nobody may be waiting for any more. */
const REPEAT_MS = 5_000;

interface UnansweredRecall {
  readonly session: SessionId;
  readonly what: Recallable;
  readonly sinceMs: number;
  askedMs: number;
}

interface FailedExpiry {
  readonly sinceMs: number;
  readonly failure: string;
}

/**
 * The leader's memory of recalls without an answer, and of silent sessions that it fails to end. It only reports them. A mount
 * that sends heartbeats may be writing back slowly, and ending its session would lose those writes: an operator decides that.
 */
export class BlockedVolumes {
  readonly #options: BlockedVolumesOptions;
  readonly #recalls = new Map<string, UnansweredRecall>();
  readonly #expiries = new Map<SessionId, FailedExpiry>();
  #found: ReadonlyMap<string, BlockedVolume> = new Map();

  constructor(options: BlockedVolumesOptions) {
    this.#options = options;
  }

  /** Records that a recall was sent to a session. */
  recalled(session: SessionId, what: Recallable): void {
    const nowMs = this.#options.now();
    const key = keyOf(session, what);
    const sinceMs = this.#recalls.get(key)?.sinceMs ?? nowMs;
    this.#recalls.set(key, { session, what, sinceMs, askedMs: nowMs });
  }

  /** Records a failed attempt to expire a silent session. */
  expiryFailed(session: SessionId, error: unknown): void {
    const sinceMs = this.#expiries.get(session)?.sinceMs ?? this.#options.now();
    this.#expiries.set(session, { sinceMs, failure: describeFailure(error) });
  }

  /** A session's heartbeat was accepted, so nobody tries to end it any more. */
  heard(session: SessionId): void {
    this.#expiries.delete(session);
  }

  /**
   * Called for each applied command. The state alone would not show that a delegation was returned
   * if the session has acquired it again.
   */
  applied({ operation, volume, session }: Command): void {
    if (this.#recalls.size === 0) return;
    const { op } = operation;
    if (op === 'return-delegation') {
      const { of = session, directories = [undefined] } = operation;
      for (const one of directories) this.#recalls.delete(keyOf(of, { volume, directory: one }));
    }
    if (op === 'leave-volume' || op === 'downgrade-delegation')
      this.#recalls.delete(keyOf(session, { volume }));
  }

  /** Whether a recall of the volume is overdue. */
  has(volume: VolumeNumber): boolean {
    return this.#recalls.values().some((one) => one.what.volume === volume && this.#isOverdue(one));
  }

  /** The result of the last sweep: one entry for each blocked volume and blocking session. */
  list(): readonly BlockedVolume[] {
    return [...this.#found.values()];
  }

  /** Forgets what has ended, repeats recalls, and reports new cases. To be called about twice a second. */
  sweep(): void {
    try {
      this.#sweep();
    } catch (error) {
      // The state is damaged or being replaced, which is reported elsewhere.
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  #sweep(): void {
    const { state, leases, now, onBlocked } = this.#options;
    for (const session of this.#expiries.keys())
      if (ownerOfSession(state, session) === undefined) this.#expiries.delete(session);
    for (const [key, recall] of this.#recalls) {
      if (this.#nameIfHeld(recall) === undefined) this.#recalls.delete(key);
      else if (now() - recall.askedMs >= REPEAT_MS) {
        // A notice can get lost with its connection, and that must not count against the session.
        recall.askedMs = now();
        leases.notify(recall.session, { notice: 'recall', ...recall.what });
      }
    }
    const blocked = this.#blocked();
    for (const [key, one] of blocked) if (!this.#found.has(key)) onBlocked?.(one);
    this.#found = blocked;
  }

  /** Called when leadership ends. The next leader starts counting from zero. */
  forget(): void {
    this.#recalls.clear();
    this.#expiries.clear();
    this.#found = new Map();
  }

  #blocked(): Map<string, BlockedVolume> {
    const { now, afterMs } = this.#options;
    const blocked = new Map<string, BlockedVolume>();
    const named = new Set<SessionId>();
    for (const recall of this.#recalls.values()) {
      const { session, what, sinceMs } = recall;
      const key = keyOf(session, { volume: what.volume });
      const volume = this.#isOverdue(recall) ? this.#nameIfHeld(recall) : undefined;
      if (volume === undefined || blocked.has(key)) continue;
      blocked.set(key, { ...this.#describe(session, sinceMs), volume });
      named.add(session);
    }
    for (const [session, { sinceMs }] of this.#expiries)
      if (now() - sinceMs >= afterMs && !named.has(session))
        blocked.set(session, this.#describe(session, sinceMs));
    return blocked;
  }

  #isOverdue({ session, sinceMs }: UnansweredRecall): boolean {
    const { leases, now, afterMs } = this.#options;
    // While a mount daemon restarts, its delegations are revoked without a reply, so nothing
    // blocks.
    const isRestarting = leases.isVacant(session, 0) && !this.#expiries.has(session);
    return now() - sinceMs >= afterMs && !isRestarting;
  }

  /** The volume's name, if the session still holds what was recalled. */
  #nameIfHeld({ session, what: { volume, directory } }: UnansweredRecall): string | undefined {
    const held = holdingsOfSession(this.#options.state, volume, session);
    if (held === undefined) return undefined;
    const isHeld =
      directory === undefined ? held.whole !== 'none' : held.directories.includes(directory);
    return isHeld ? held.volumeName : undefined;
  }

  #describe(session: SessionId, sinceMs: number): BlockedVolume {
    const { shard, state, now } = this.#options;
    const failure = this.#expiries.get(session)?.failure;
    return {
      shard,
      host: hostOfSession(state, session),
      owner: ownerOfSession(state, session) ?? '',
      seconds: Math.floor((now() - sinceMs) / 1000),
      ...(failure !== undefined && { failure }),
    };
  }
}

function keyOf(session: SessionId, { volume, directory }: Recallable): string {
  return `${session}/${volume}/${directory ?? 0}`;
}
