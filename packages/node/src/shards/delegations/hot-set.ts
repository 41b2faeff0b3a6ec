/** Finds the places of a volume that one session keeps changing while no other uses them. It should hold these. */
import type { Position } from '@holdfast/metadata';
import { type InodeNumber, ROOT_INODE, type SessionId } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Changes that make a place steady. A directory that is made for a file or two gets fewer. */
const STEADY_CHANGES = 8;
/** Milliseconds over which they must be spread. A short job would be over before its hold has paid. */
const STEADY_MS = 500;
/** Milliseconds without a change after which counting begins anew. */
const BREAK_MS = 8_000;
/** Places that are watched; the longest unchanged is dropped first. Each new file is one. */
const PLACES_MAX = 4_096;

/** Changes of one session in a row, in a place or below it. */
interface Streak {
  readonly session: SessionId;
  readonly sinceMs: number;
  lastMs: number;
  changes: number;
}

/** Nothing that is promised rests on it. All times are of a clock that never goes back. */
export class HotSet {
  readonly #streaks = new LRUCache<InodeNumber, Streak>({
    maxSize: PLACES_MAX,
    sizeCalculation: () => 1,
  });

  /** A session has asked the leader about these places, or about something below them. */
  looked(session: SessionId, places: readonly InodeNumber[]): void {
    for (const place of places)
      if (this.#streaks.peek(place)?.session !== session) this.#streaks.delete(place);
  }

  /** A session has the leader change an inode, or a name in it. Returns the lowest steady place on its way up. */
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
