/** Tells a leader which followers are behind, and what they still need of its log. */
import type { GroupStatus, LogIndex } from '@holdfast/raft';

/** Milliseconds that a follower may fail to keep up before it is named. */
const BEHIND_MS = 5_000;

/** What {@link FollowerLag} needs of a group's status. */
export type LeaderView = Pick<GroupStatus, 'commit' | 'firstIndex' | 'followers'>;

interface Seen {
  match: LogIndex;
  /** When it last took entries, or lacked none. */
  movedAtMs: number;
  /** When it last had all that was committed a look earlier. */
  keptUpAtMs: number;
  /** It was sent the state since then. It is silent while it installs that, however long it takes. */
  getsState: boolean;
}

/** Compares each look at the followers with the one before. */
export class FollowerLag {
  readonly #nowMs: () => number;
  readonly #silentMs: number;
  readonly #seen = new Map<number, Seen>();
  #commit: LogIndex = 0;

  /** `silentMs`: see CompactionLimits. */
  constructor(nowMs: () => number, silentMs: number) {
    this.#nowMs = nowMs;
    this.#silentMs = silentMs;
  }

  /** To be called about once a second. */
  look({ commit, firstIndex, followers }: LeaderView): void {
    const now = this.#nowMs();
    for (const id of this.#seen.keys())
      if (!followers.some((follower) => follower.id === id)) this.#seen.delete(id);
    for (const { id, match } of followers) {
      const seen = this.#of(id);
      const keepsUp = match >= Math.max(1, this.#commit, firstIndex - 1);
      if (keepsUp || match > seen.match) seen.movedAtMs = now;
      seen.match = match;
      if (!keepsUp) continue;
      seen.keptUpAtMs = now;
      seen.getsState = false;
    }
    this.#commit = commit;
  }

  /** The whole state is about to be sent to a follower. */
  sendsState(id: number): void {
    this.#of(id).getsState = true;
  }

  /** The followers that could not stand in for another one at once. */
  behind({ followers }: LeaderView): readonly number[] {
    const sinceMs = this.#nowMs() - BEHIND_MS;
    return followers.flatMap(({ id, match }) => {
      const { getsState, keptUpAtMs } = this.#of(id);
      return match < this.#commit && (getsState || keptUpAtMs < sinceMs) ? [id] : [];
    });
  }

  /** The index above which followers that are catching up need the log; Infinity when none does. */
  neededAbove({ firstIndex, followers }: LeaderView): LogIndex {
    const sinceMs = this.#nowMs() - this.#silentMs;
    const indexes = followers.flatMap(({ id, state, match, next }) => {
      const { getsState, movedAtMs } = this.#of(id);
      const index = state === 'replicate' ? match : next - 1;
      return (getsState || movedAtMs > sinceMs) && index >= firstIndex - 1 ? [index] : [];
    });
    return Math.min(...indexes);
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
