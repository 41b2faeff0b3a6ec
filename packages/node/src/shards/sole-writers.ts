/** Finds uncached directories that one session keeps changing while others only look in. A hold with peeks serves these better. */
import type { InodeNumber, SessionId } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** How many more changes than looks of others it takes. */
const LEAD_MIN = 128;
/**
 * Milliseconds that a session must have been the only writer: at first, and at most. Hosts that were barred from peeks may
 * peek again by then. It grows after each try, since some looks can never be peeks.
 */
const ALONE_MS_MIN = 10_000;
const ALONE_MS_MAX = 640_000;
const ALONE_GROWTH = 4;
/** Milliseconds for which a directory must have stayed cached for the try to count as a success. */
const SUCCESS_MS = 30_000;
/** Directories that are watched; the longest unchanged is dropped first. */
const WATCHED_MAX = 256;

interface Watched {
  streak: { readonly session: SessionId; readonly sinceMs: number; lead: number } | undefined;
  changedAtMs: number;
  aloneMs: number;
}

/** Nothing that is promised rests on it. All times are of a clock that never goes back. */
export class SoleWriters {
  readonly #parts = new LRUCache<InodeNumber, Watched>({
    maxSize: WATCHED_MAX,
    sizeCalculation: () => 1,
  });

  /** A session has asked the leader about something in an uncached part. */
  looked(session: SessionId, part: InodeNumber): void {
    const streak = this.#parts.peek(part)?.streak;
    if (streak !== undefined && streak.session !== session && streak.lead > 0) streak.lead -= 1;
  }

  /** A session has the leader change something in an uncached directory. True: the part should end, as a try. */
  changed(session: SessionId, part: InodeNumber, nowMs: number): boolean {
    let watched = this.#parts.get(part);
    if (watched === undefined || nowMs - watched.changedAtMs > SUCCESS_MS) {
      watched = { streak: undefined, changedAtMs: nowMs, aloneMs: ALONE_MS_MIN };
      this.#parts.set(part, watched);
    }
    watched.changedAtMs = nowMs;
    if (watched.streak?.session !== session) watched.streak = { session, sinceMs: nowMs, lead: 0 };
    const { streak, aloneMs } = watched;
    streak.lead = Math.min(LEAD_MIN, streak.lead + 1);
    if (streak.lead < LEAD_MIN || nowMs - streak.sinceMs < aloneMs) return false;
    watched.streak = undefined;
    watched.aloneMs = Math.min(ALONE_MS_MAX, aloneMs * ALONE_GROWTH);
    return true;
  }
}
