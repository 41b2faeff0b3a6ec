/**
 * Finds the hot set: places in a volume that one session keeps changing while no other uses them.
 * That session should get write delegations for them.
 */
import type { Position } from '@holdfast/metadata';
import { type InodeNumber, ROOT_INODE, type SessionId } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Changes that put a place in the hot set. A directory made for a file or two gets fewer. */
const STEADY_CHANGES = 8;
/**
 * Milliseconds that those changes must span. A short job would end before a delegation pays off.
 */
const STEADY_MS = 500;
/** Milliseconds without a change after which the count starts again. */
const BREAK_MS = 8_000;
/**
 * The most places that are tracked; the least recently changed is evicted. Each new file is one.
 */
const PLACES_MAX = 4_096;

/** Consecutive changes by one session, in a place or below it. */
interface Streak {
  readonly session: SessionId;
  readonly sinceMs: number;
  lastMs: number;
  changes: number;
}

/** A heuristic on which no guarantee depends. All times come from a monotonic clock. */
export class HotSet {
  readonly #streaks = new LRUCache<InodeNumber, Streak>({
    maxSize: PLACES_MAX,
    sizeCalculation: () => 1,
  });

  /** Records a session's query about these places, or about something below them. */
  looked(session: SessionId, places: readonly InodeNumber[]): void {
    for (const place of places)
      if (this.#streaks.peek(place)?.session !== session) this.#streaks.delete(place);
  }

  /**
   * Records a session's change of an inode, or of a name in it. Returns the lowest place in the hot
   * set among the inode and its ancestors.
   */
  changed(
    session: SessionId,
    { ino, above }: Pick<Position, 'ino' | 'above'>,
    nowMs: number,
  ): InodeNumber | undefined {
    let steady: InodeNumber | undefined;
    for (const place of [ino, ...above]) {
      if (place === ROOT_INODE) break;
      let streak = this.#streaks.get(place);
      if (streak?.session !== session || nowMs - streak.lastMs > BREAK_MS) {
        streak = { session, sinceMs: nowMs, lastMs: nowMs, changes: 0 };
        this.#streaks.set(place, streak);
      }
      streak.lastMs = nowMs;
      streak.changes += 1;
      if (streak.changes >= STEADY_CHANGES && nowMs - streak.sinceMs >= STEADY_MS) steady ??= place;
    }
    return steady;
  }
}
