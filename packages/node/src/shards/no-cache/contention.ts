/** Finds the parts of a volume that hosts contend for, and that are better not cached at all. */
import type { Position } from '@holdfast/metadata';
import type { InodeNumber, NoCacheSubtree, SessionId } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { GOES_ON_MS } from '../delegations/recent-writers.ts';

/**
 * A conflict is a change in a place that another session has used since the last conflict. At most
 * one is counted in this many milliseconds, because tasks that start together often collide for a
 * second, until each has its own directory.
 */
export const TURN_MS = 200;
/** Milliseconds for which a conflict counts. */
export const WINDOW_MS = 8_000;
/**
 * Conflicts after which a place is no longer cached. Below one a second, caching is still worth its
 * recalls.
 */
export const TURNS_TO_STOP = 8;
/** The same for a whole tree. */
const TREE_TURNS_TO_STOP = 16;
/** A tree qualifies only if its changes are spread over this many of its subdirectories. */
export const TREE_BRANCHES_MIN = 8;
/** With fewer conflicts than this, a no-cache subtree is cached again. */
const TURNS_TO_KEEP = 5;
/**
 * Above a busy subtree delegation, this many conflicts count as one, because each path through a
 * no-cache directory costs a query to the leader. That pays off only when changes come within
 * GOES_ON_MS of each other, since the holder then gets no read delegation at all.
 */
const ABOVE_DELEGATION_FACTOR = WINDOW_MS / GOES_ON_MS / TURNS_TO_STOP;
/**
 * After this many consecutive changes, a session counts as alone in a place and should get a write
 * delegation.
 */
export const IN_A_ROW_MAX = 128;
/** A write delegation that ends within this many milliseconds leaves others no time to cache. */
const SHORT_DELEGATION_MS = 500;
/** This many queries during such a delegation show that other hosts lack their caches. */
const MISSED_QUERIES = 8;
/** The cap on the surplus of queries over changes, in either direction. */
const SURPLUS_MAX = 256;
/** The most places that are tracked; the least recently used is evicted. */
const PLACES_MAX = 1_024;

interface Change {
  readonly session: SessionId;
  /**
   * The change is in the hot set (delegations/hot-set.ts). It does not count as a conflict, because
   * a write delegation serves it better.
   */
  readonly isSteady: boolean;
}

/** The recent conflicts in one place. */
class Turns {
  #atMs: number[] = [];
  #user: SessionId | undefined;
  #isShared = false;
  #inARow = 0;
  /** When a session was last busy in a subtree delegation below this place. */
  busyBelowAtMs = Number.NEGATIVE_INFINITY;
  /** The time of its last change outside a write delegation, and the volume's query count then. */
  last = { atMs: Number.NEGATIVE_INFINITY, looks: 0 };
  /** For a no-cache file: its directory. */
  directory: InodeNumber | undefined;
  #beside = { sinceMs: Number.NEGATIVE_INFINITY, changes: 0 };
  /** For a tree: the time of the last change below each of its subdirectories. */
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

  /**
   * Records another change in the directory of this no-cache file. That directory cannot be
   * delegated until the file is cached again.
   */
  changedBeside(nowMs: number): void {
    if (nowMs - this.#beside.sinceMs > WINDOW_MS) this.#beside = { sinceMs: nowMs, changes: 0 };
    if (++this.#beside.changes >= IN_A_ROW_MAX) this.reset();
  }

  count(nowMs: number): number {
    while ((this.#atMs[0] ?? nowMs) < nowMs - WINDOW_MS) this.#atMs.shift();
    return (
      this.#atMs.length / (nowMs - this.busyBelowAtMs < WINDOW_MS ? ABOVE_DELEGATION_FACTOR : 1)
    );
  }

  /** Marks the place as contended for a whole window, even above a busy subtree delegation. */
  fill(nowMs: number): this {
    this.#atMs = Array.from(
      { length: Math.ceil(TURNS_TO_KEEP * ABOVE_DELEGATION_FACTOR) },
      () => nowMs,
    );
    return this;
  }

  reset(): void {
    this.#atMs = [];
  }
}

/**
 * The leader's contention statistics for one volume. No guarantee depends on them. All times come
 * from a monotonic clock.
 */
export class Contention {
  readonly #places = new LRUCache<string, Turns>({ maxSize: PLACES_MAX, sizeCalculation: () => 1 });
  readonly #parts = new Map<InodeNumber, Turns>();
  /**
   * Recent queries minus changes. A no-cache subtree saves queries elsewhere, but each change in it
   * costs several, so it does not pay off while hosts mostly write.
   */
  #surplus = 0;
  #queries = 0;

  /** Records a session's query about an inode, or about a name in it. */
  looked(session: SessionId, position: Position): void {
    this.#queries += 1;
    this.#surplus = Math.min(SURPLUS_MAX, this.#surplus + 1);
    if (position.part !== undefined) this.#parts.get(position.part.ino)?.used(session);
    else for (const ino of placesOf(position)) this.#places.peek(String(ino))?.used(session);
  }

  /**
   * Records a session's change of an inode, or of a name in it. Returns the subtree that should no
   * longer be cached, if any.
   */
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
      turns.last = { atMs: nowMs, looks: this.#queries };
      return turns.count(nowMs);
    });
    const tree = this.#changedBelow(change, position, nowMs);
    if (tree !== undefined) return tree;
    if (this.#surplus < 0 || Math.max(own, ofParent) < TURNS_TO_STOP) return undefined;
    // Reset the directory's count too: all its conflicts may have come from one busy file.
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

  /**
   * The lowest directory with contended changes in many subdirectories, as a cache has. It is never
   * the root, which would leave nothing to cache.
   */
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
   * Records many changes under a write delegation, and resets the conflicts of those places: the
   * delegation serves them better, even if others read occasionally. Short delegations are ignored
   * if they keep other hosts from caching what they read.
   */
  held(places: Iterable<InodeNumber>, nowMs: number): void {
    for (const ino of places) {
      const turns = this.#places.peek(String(ino));
      if (turns === undefined) continue;
      const { atMs, looks } = turns.last;
      if (nowMs - atMs > SHORT_DELEGATION_MS || this.#queries - looks < MISSED_QUERIES)
        turns.reset();
    }
  }

  /**
   * Records many changes in a subtree delegation. Their paths lead through the directories above.
   */
  busyAt({ above }: Position, nowMs: number): void {
    for (const ino of above) {
      for (const turns of [this.#places.peek(String(ino)), this.#parts.get(ino)])
        if (turns !== undefined) turns.busyBelowAtMs = nowMs;
    }
  }

  /** The no-cache subtrees that should be cached again. A new one gets a whole window first. */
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

/** Activity on a file also counts for its directory. */
function placesOf({ ino, isDirectory, above }: Position): readonly InodeNumber[] {
  return isDirectory ? [ino] : [ino, ...above.slice(0, 1)];
}
