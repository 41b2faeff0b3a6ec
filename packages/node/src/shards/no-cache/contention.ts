/** Finds the parts of a volume that hosts keep taking from each other, and that are better not cached at all. */
import type { Position } from '@holdfast/metadata';
import type { InodeNumber, NoCacheSubtree, SessionId } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { GOES_ON_MS } from '../delegations/recent-writers.ts';

/**
 * A turn is a change in a place that another session has used since the last turn. At most one is counted in so many
 * milliseconds: tasks that start together collide often for a second, and then each has its own directory.
 */
export const TURN_MS = 200;
/** Milliseconds for which turns count. */
export const WINDOW_MS = 8_000;
/** Turns after which a place is not cached any more. With fewer than one a second, caches are still worth their recalls. */
export const TURNS_TO_STOP = 8;
/** The same for a whole tree. */
const TREE_TURNS_TO_STOP = 16;
/** A tree's changes must lie below so many of the directories in its top. */
export const TREE_BRANCHES_MIN = 8;
/** With fewer turns than this, a part is cached again. */
const TURNS_TO_KEEP = 5;
/**
 * Above a busy hold, so many turns count as one: each path through an uncached directory costs a question to the leader. That
 * pays when changes come within GOES_ON_MS of each other, since the holder then gets no delegation at all.
 */
const ABOVE_HOLD_FACTOR = WINDOW_MS / GOES_ON_MS / TURNS_TO_STOP;
/** Changes of one session in a row that show it to be alone in a place: it should hold it. */
export const IN_A_ROW_MAX = 128;
/** A hold that ends within so many milliseconds leaves other hosts no time to cache anything. */
const SHORT_HOLD_MS = 500;
/** Looks during such a hold which show that other hosts miss their caches. */
const MISSED_LOOKS = 8;
/** How many more looks than changes are remembered, or the other way round. */
const SURPLUS_MAX = 256;
/** Places that are watched; the longest unused is dropped first. */
const PLACES_MAX = 1_024;

interface Change {
  readonly session: SessionId;
  /** It lies in a steady place (delegations/hot-set.ts). That is no turn: a hold will serve it better. */
  readonly isSteady: boolean;
}

/** What has lately happened in one place. */
class Turns {
  #atMs: number[] = [];
  #user: SessionId | undefined;
  #isShared = false;
  #inARow = 0;
  /** When a session last made many changes in a hold below it. */
  busyBelowAtMs = Number.NEGATIVE_INFINITY;
  /** When it was last changed outside of a hold, and how many looks the volume had got by then. */
  last = { atMs: Number.NEGATIVE_INFINITY, looks: 0 };
  /** Of an uncached file: the directory in which it lies. */
  directory: InodeNumber | undefined;
  #beside = { sinceMs: Number.NEGATIVE_INFINITY, changes: 0 };
  /** Of a tree: when there was last a change below each directory in its top. */
  readonly branches = new Map<InodeNumber, number>();

  used(session: SessionId): void {
    if (this.#user === session) return;
    this.#isShared = this.#user !== undefined;
    this.#user = session;
    this.#inARow = 0;
  }

  changed({ session, isSteady }: Change, nowMs: number): void {
    this.used(session);
    this.#inARow += 1;
    if (this.#inARow >= IN_A_ROW_MAX) this.reset();
    if (isSteady || !this.#isShared || nowMs - (this.#atMs.at(-1) ?? -TURN_MS) < TURN_MS) return;
    this.#isShared = false;
    this.#atMs.push(nowMs);
  }

  /** Something else in the directory of this uncached file was changed. Nobody can hold that directory until the part ends. */
  changedBeside(nowMs: number): void {
    if (nowMs - this.#beside.sinceMs > WINDOW_MS) this.#beside = { sinceMs: nowMs, changes: 0 };
    if (++this.#beside.changes >= IN_A_ROW_MAX) this.reset();
  }

  count(nowMs: number): number {
    while ((this.#atMs[0] ?? nowMs) < nowMs - WINDOW_MS) this.#atMs.shift();
    return this.#atMs.length / (nowMs - this.busyBelowAtMs < WINDOW_MS ? ABOVE_HOLD_FACTOR : 1);
  }

  /** Counts as contended for a whole window, also above a busy hold. */
  fill(nowMs: number): this {
    this.#atMs = Array.from({ length: Math.ceil(TURNS_TO_KEEP * ABOVE_HOLD_FACTOR) }, () => nowMs);
    return this;
  }

  reset(): void {
    this.#atMs = [];
  }
}

/** What the leader has seen of one volume. Nothing that is promised rests on it. All times are of a clock that never goes back. */
export class Contention {
  readonly #places = new LRUCache<string, Turns>({ maxSize: PLACES_MAX, sizeCalculation: () => 1 });
  readonly #parts = new Map<InodeNumber, Turns>();
  /**
   * Looks minus changes, of late. An uncached part saves looks elsewhere, but each change in it costs several. So it is
   * not worth it while hosts mostly change.
   */
  #surplus = 0;
  #looks = 0;

  /** A session has asked the leader about an inode, or for a name in it. */
  looked(session: SessionId, position: Position): void {
    this.#looks += 1;
    this.#surplus = Math.min(SURPLUS_MAX, this.#surplus + 1);
    if (position.part !== undefined) this.#parts.get(position.part.ino)?.used(session);
    else for (const ino of placesOf(position)) this.#places.peek(String(ino))?.used(session);
  }

  /** A session has the leader change an inode, or a name in it. Returns what should not be cached any more. */
  changed(
    session: SessionId,
    position: Position,
    nowMs: number,
    { isSteady = false } = {},
  ): NoCacheSubtree | undefined {
    const change = { session, isSteady };
    this.#surplus = Math.max(-SURPLUS_MAX, this.#surplus - 1);
    if (position.part !== undefined) {
      this.#changedIn(position.part.ino, change, position, nowMs);
      return undefined;
    }
    for (const turns of this.#parts.values())
      if (turns.directory === placesOf(position).at(-1)) turns.changedBeside(nowMs);
    const [own = 0, ofParent = 0] = placesOf(position).map((ino) => {
      const turns = this.#of(String(ino));
      turns.changed(change, nowMs);
      turns.last = { atMs: nowMs, looks: this.#looks };
      return turns.count(nowMs);
    });
    const tree = this.#changedBelow(change, position, nowMs);
    if (tree !== undefined) return tree;
    if (this.#surplus < 0 || Math.max(own, ofParent) < TURNS_TO_STOP) return undefined;
    // The directory starts anew too: these turns may all have been of one busy file.
    for (const ino of placesOf(position)) this.#places.delete(String(ino));
    const [parent = position.ino] = position.above;
    return { ino: own >= TURNS_TO_STOP / 2 ? position.ino : parent };
  }

  #changedIn(part: InodeNumber, change: Change, position: Position, nowMs: number): void {
    const turns = this.#parts.get(part);
    if (turns === undefined) return;
    turns.changed(change, nowMs);
    if (part === position.ino && !position.isDirectory) [turns.directory] = position.above;
  }

  /** The lowest directory below which hosts change many others, as in a cache. Never the root: that would leave nothing. */
  #changedBelow(change: Change, position: Position, nowMs: number): NoCacheSubtree | undefined {
    const way = position.isDirectory ? [position.ino, ...position.above] : position.above;
    let branch = way[0] as InodeNumber;
    for (const ino of way.slice(1, -1)) {
      const turns = this.#of(`below ${ino}`);
      turns.changed(change, nowMs);
      const { branches } = turns;
      branches.delete(branch);
      branches.set(branch, nowMs);
      for (const [oldest, atMs] of branches)
        if (branches.size > TREE_BRANCHES_MIN || nowMs - atMs > WINDOW_MS) branches.delete(oldest);
      const isWide = branches.size >= TREE_BRANCHES_MIN;
      if (turns.count(nowMs) >= TREE_TURNS_TO_STOP && isWide && this.#surplus >= 0) {
        for (const above of way) this.#places.delete(`below ${above}`);
        return { ino, isTree: true };
      }
      branch = ino;
    }
    return undefined;
  }

  /**
   * A session has made many changes in places that it holds. That serves it better, also when others look in now and then. But
   * short holds do not count while they keep other hosts from caching what they read.
   */
  held(places: Iterable<InodeNumber>, nowMs: number): void {
    for (const ino of places) {
      const turns = this.#places.peek(String(ino));
      if (turns === undefined) continue;
      const { atMs, looks } = turns.last;
      if (nowMs - atMs > SHORT_HOLD_MS || this.#looks - looks < MISSED_LOOKS) turns.reset();
    }
  }

  /** A session has made many changes in a place that it holds. Its paths lead through the directories above. */
  busyAt({ above }: Position, nowMs: number): void {
    for (const ino of above) {
      for (const turns of [this.#places.peek(String(ino)), this.#parts.get(ino)])
        if (turns !== undefined) turns.busyBelowAtMs = nowMs;
    }
  }

  /** Of all parts that are uncached now, those that should be cached again. One that is new gets a whole window. */
  calmAmong(parts: readonly NoCacheSubtree[], nowMs: number): readonly NoCacheSubtree[] {
    for (const known of this.#parts.keys())
      if (!parts.some(({ ino }) => ino === known)) this.#parts.delete(known);
    return parts.filter(({ ino }) => {
      const turns = this.#parts.get(ino) ?? new Turns().fill(nowMs);
      this.#parts.set(ino, turns);
      return turns.count(nowMs) < TURNS_TO_KEEP;
    });
  }

  #of(key: string): Turns {
    let turns = this.#places.get(key);
    if (turns === undefined) {
      turns = new Turns();
      this.#places.set(key, turns);
    }
    return turns;
  }
}

/** What is done to a file counts for its directory too. */
function placesOf({ ino, isDirectory, above }: Position): readonly InodeNumber[] {
  return isDirectory ? [ino] : [ino, ...above.slice(0, 1)];
}
