/**
 * Tells a leader which followers are behind, and what they still need of the log. The other members keep that too:
 * one of them may lead next.
 */
import type { GroupStatus, Heartbeat, LogIndex } from '@holdfast/raft';

/** Milliseconds that a follower may fail to keep up before it is named. */
const WRITE_BACK_DELAY_MS = 5_000;
/** Milliseconds that a follower may be silent after it got the whole state. It does not answer while it installs that. */
const INSTALL_MS_MAX = 600_000;

/** What {@link FollowerLag} needs of a group's status. */
export type LeaderView = Pick<GroupStatus, 'role' | 'commit' | 'firstIndex' | 'followers'>;

interface Seen {
  match: LogIndex;
  /** When it last took entries or the state, or lacked nothing. */
  movedAtMs: number;
  /** When it last had all that was committed a look earlier. */
  keptUpAtMs: number;
  /** It was sent the state since then. */
  getsState: boolean;
}

/** Compares each look at the followers with the one before. */
export class FollowerLag {
  readonly #nowMs: () => number;
  readonly #silentMs: number;
  readonly #seen = new Map<number, Seen>();
  #commit: LogIndex = 0;
  /** {@link neededAbove} at the last look or heartbeat. */
  #needed: LogIndex = Infinity;
  /** The index above which the log is needed, as the last heartbeat of another leader said. */
  #told: LogIndex = Infinity;

  /** `silentMs`: see CompactionLimits. */
  constructor(nowMs: () => number, silentMs: number) {
    this.#nowMs = nowMs;
    this.#silentMs = silentMs;
  }

  /** To be called about once a second. */
  look(view: LeaderView): void {
    const { role, commit, firstIndex, followers } = view;
    const now = this.#nowMs();
    for (const id of this.#seen.keys())
      if (!followers.some((follower) => follower.id === id)) this.#seen.delete(id);
    for (const { id, state, match } of followers) {
      const seen = this.#of(id);
      const keepsUp = match >= Math.max(1, this.#commit, firstIndex - 1);
      if (keepsUp || match > seen.match || state === 'snapshot') seen.movedAtMs = now;
      seen.match = match;
      if (!keepsUp) continue;
      seen.keptUpAtMs = now;
      seen.getsState = false;
    }
    this.#commit = commit;
    // A new leader does not know what a follower needs before that one has answered.
    const awaitsAnswer = followers.some(({ id, match }) => match === 0 && this.#isAwaited(id));
    if (role === 'leader' && !awaitsAnswer) this.#told = Infinity;
    this.#needed = this.neededAbove(view);
  }

  /** Adds to a heartbeat of this leader what the others are to keep. */
  withKeepFrom(heartbeat: Heartbeat): Heartbeat {
    return this.#needed === Infinity ? heartbeat : { ...heartbeat, keepFrom: this.#needed + 1 };
  }

  /** Takes from a heartbeat of the leader what is to be kept. */
  heard({ keepFrom = Infinity }: Heartbeat): void {
    this.#told = keepFrom - 1;
    this.#needed = this.#told;
  }

  /** The whole state is about to be sent to a follower. */
  sendsState(id: number): void {
    const seen = this.#of(id);
    seen.getsState = true;
    seen.movedAtMs = this.#nowMs();
  }

  /** The followers that could not stand in for another one at once. */
  behind({ followers }: LeaderView): readonly number[] {
    const sinceMs = this.#nowMs() - WRITE_BACK_DELAY_MS;
    return followers.flatMap(({ id, match }) => {
      const { getsState, keptUpAtMs } = this.#of(id);
      return match < this.#commit && (getsState || keptUpAtMs < sinceMs) ? [id] : [];
    });
  }

  /** The index above which followers that are catching up need the log; Infinity when none does. */
  neededAbove({ firstIndex, followers }: LeaderView): LogIndex {
    const indexes = followers.flatMap(({ id, state, match, next }) => {
      const index = state === 'replicate' ? match : next - 1;
      return this.#isAwaited(id) && index >= firstIndex - 1 ? [index] : [];
    });
    return Math.min(this.#told, ...indexes);
  }

  #isAwaited(id: number): boolean {
    const { getsState, movedAtMs } = this.#of(id);
    return this.#nowMs() - movedAtMs < (getsState ? INSTALL_MS_MAX : this.#silentMs);
  }

  #of(id: number): Seen {
    const now = this.#nowMs();
    const seen = this.#seen.get(id) ?? {
      match: 0,
      movedAtMs: now,
      keptUpAtMs: now,
      getsState: false,
    };
    this.#seen.set(id, seen);
    return seen;
  }
}
