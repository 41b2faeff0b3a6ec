/**
 * Decides who caches and who writes back what in one volume. It is pure: the time is an argument,
 * in milliseconds of a monotonic clock, and decisions are results. No guarantee depends on it,
 * because the state machine checks every grant. See "Policy" in docs/internals/coherence.md.
 */
import type { Position, Standing } from '@holdfast/metadata';
import {
  type DelegationOffer,
  type InodeNumber,
  type NoCacheSubtree,
  ROOT_INODE,
  type SessionId,
  DELEGATION_TUNING as TUNING,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { Conflicts, PlaceUse } from './place-use.ts';
import { Turns } from './turns.ts';

/** The most places that are tracked; the least recently used is evicted. Each new file is one. */
const PLACES_MAX = 4_096;

/** A change that a session sends to the shard, because no delegation of its own covers it. */
export interface Change {
  readonly session: SessionId;
  /** The inode or directory that it changes. A rename across directories has two. */
  readonly positions: readonly Position[];
  /** A lock changes nothing that is cached. A read lock stands for unlocks too. */
  readonly kind: 'files' | 'write-lock' | 'read-lock';
}

/** The policy of one volume. */
export class DelegationPolicy {
  readonly #places = new LRUCache<InodeNumber, PlaceUse>({
    maxSize: PLACES_MAX,
    sizeCalculation: () => 1,
  });
  /** Stands for all that read delegations cache: it is used by the changes that recall them. */
  readonly #cached = new PlaceUse();
  /** When each no-cache subtree was first seen. */
  #noCacheSinceMs = new Map<InodeNumber, number>();
  #changedAtMs = Number.NEGATIVE_INFINITY;

  /** Whether the volume is being changed. Otherwise its queries need not be recorded. */
  isActive(nowMs: number): boolean {
    return nowMs - this.#changedAtMs < TUNING.windowMs;
  }

  /** Records a query. */
  queried(session: SessionId, position: Position, nowMs: number): void {
    for (const ino of wayOf(position)) this.#at(ino).used(session, nowMs);
    this.#turnsAt(position)?.used(session, 0, nowMs);
  }

  /** Records changes that a session has written back. They conflict with nobody. */
  wroteBack(session: SessionId, position: Position, count: number, nowMs: number): void {
    this.#changedAtMs = nowMs;
    for (const ino of wayOf(position)) this.#at(ino).changed(session, count, nowMs);
    this.#turnsAt(position)?.used(session, count, nowMs);
  }

  /** Records that a session's change recalls the read delegations of all others, or is about to. */
  recallsCaches(session: SessionId, nowMs: number): void {
    if (this.#cached.holder !== session) this.#cached.returned(nowMs);
    this.#cached.used(session, nowMs);
  }

  /** Whether a session gets a read delegation now. */
  mayCache(session: SessionId, nowMs: number): boolean {
    return this.#cached.isQuiet(session, nowMs);
  }

  /** Records a change as it arrives. Returns the subtree that should no longer be cached, if any. */
  changed({ session, positions, kind }: Change, nowMs: number): NoCacheSubtree | undefined {
    this.#changedAtMs = nowMs;
    if (kind !== 'files') {
      for (const ino of positions.flatMap(wayOf)) this.#at(ino).worked(session, 1, nowMs);
      return undefined;
    }
    let contended: NoCacheSubtree | undefined;
    for (const position of positions) {
      const conflicts = wayOf(position).filter((ino) => this.#at(ino).changed(session, 1, nowMs));
      this.#turnsAt(position)?.used(session, 1, nowMs);
      contended = this.#count(position, conflicts, nowMs) ?? contended;
    }
    return contended;
  }

  /** Counts the conflicts that matter: in the changed inode, its directory or its no-cache subtree. */
  #count(
    position: Position,
    conflicts: readonly InodeNumber[],
    nowMs: number,
  ): NoCacheSubtree | undefined {
    const { ino, part } = position;
    const directory = directoryOf(position) ?? ino;
    const near = conflicts.filter((one) => (part ? [part.ino] : [ino, directory]).includes(one));
    for (const one of near) this.#at(one).conflicts.add(nowMs);
    if (part !== undefined || near.length === 0) return undefined;
    const [own = 0, ofDirectory = 0] = [ino, directory].map((one) =>
      this.#at(one).conflicts.count(nowMs),
    );
    if (Math.max(own, ofDirectory) < TUNING.noCacheConflicts)
      return this.#countInTrees(directory, position, nowMs);
    // All of the directory's conflicts may have come from one busy file.
    for (const one of [ino, directory]) this.#at(one).conflicts.clear();
    return { ino: own >= TUNING.noCacheConflicts / 2 ? ino : directory };
  }

  /**
   * Returns the lowest directory with conflicts in many subdirectories, as a cache has. It is never
   * the root, which would leave nothing to cache.
   */
  #countInTrees(from: InodeNumber, position: Position, nowMs: number): NoCacheSubtree | undefined {
    const trees = position.above.filter((ino) => ino !== from && ino !== ROOT_INODE);
    let branch = from;
    for (const ino of trees) {
      const place = this.#at(ino);
      place.below ??= new Conflicts();
      place.below.add(nowMs, branch);
      const isWide = place.below.branches(nowMs) >= TUNING.treeBranches;
      if (isWide && place.below.count(nowMs) >= 2 * TUNING.noCacheConflicts) {
        for (const above of trees) this.#at(above).below = undefined;
        return { ino, isTree: true };
      }
      branch = ino;
    }
    return undefined;
  }

  /** The first of the volume's no-cache subtrees that has calmed down. A new one gets a whole window. */
  calmAmong(parts: readonly NoCacheSubtree[], nowMs: number): InodeNumber | undefined {
    const before = this.#noCacheSinceMs;
    if (parts.length === 0 && before.size === 0) return undefined;
    this.#noCacheSinceMs = new Map(parts.map(({ ino }) => [ino, before.get(ino) ?? nowMs]));
    for (const [ino, sinceMs] of this.#noCacheSinceMs) {
      const isCalm = this.#at(ino).conflicts.count(nowMs) < TUNING.noCacheConflicts / 2;
      if (isCalm && nowMs - sinceMs >= TUNING.windowMs && !this.hasTurns(ino, nowMs)) return ino;
    }
    return undefined;
  }

  /**
   * The write delegation that a session should acquire after a change. The place of the change is
   * delegated once others have left it alone for its backoff. The delegation reaches up as far as
   * they have left alone for a whole window.
   */
  offer(change: Change, standing: Standing, nowMs: number): DelegationOffer | undefined {
    const scopes = change.positions.map((one) => this.#scopesFor(change, one, standing, nowMs));
    // With one end of a rename, the next rename would only make the session return it.
    if (scopes.some((list) => list.length === 0)) return undefined;
    const all = [...new Set(scopes.flat())];
    return all.includes(ROOT_INODE) ? 'volume' : all;
  }

  /** The places around a position that could be delegated, highest first. */
  #scopesFor(
    { session, kind, positions }: Change,
    position: Position,
    { isVolumeFree, subtrees }: Standing,
    nowMs: number,
  ): readonly InodeNumber[] {
    const { part } = position;
    const way = wayOf(position);
    const directory = directoryOf(position);
    if (part !== undefined && this.#turnsAt(position)?.isNext(session, nowMs) === true)
      if (this.#at(part.ino).isDue(nowMs)) return [part.ino];
    const isOnTrial = kind === 'files' && part === undefined && subtrees < TUNING.subtreesOnTrial;
    // Locks disturb no reader, but their delegation would. It is worth that only beside other
    // subtrees, where each lock in the shard costs a batch too.
    const mayLock = kind === 'write-lock' && subtrees > 0;
    const mayHave = (ino: InodeNumber, level: number): boolean => {
      const place = this.#at(ino);
      const isFile = ino === position.ino && !position.isDirectory;
      const isNear = isFile || ino === directory;
      if (!(isNear ? place.isQuiet(session, nowMs) : place.isCalm(session, nowMs))) return false;
      // A rename's own ends were just returned to make way for it.
      if (positions.length === 1 && !place.isDue(nowMs)) return false;
      if (ino === ROOT_INODE) return isVolumeFree;
      if (kind !== 'files' && !(mayLock && place.isCalm(session, nowMs))) return false;
      if (part !== undefined && !isFile && level >= way.indexOf(part.ino)) return false;
      return place.isBusy(session) || (isOnTrial && !isFile);
    };
    return way.filter(mayHave).reverse();
  }

  /** Whether hosts take turns at a directory. */
  hasTurns(directory: InodeNumber, nowMs: number): boolean {
    return this.#places.peek(directory)?.turns?.areTaken(nowMs) === true;
  }

  /** The turns of the no-cache directory that is at a position, or has its file. A tree has room for a delegation for each. */
  #turnsAt(position: Position): Turns | undefined {
    const { part } = position;
    if (part === undefined || part.isTree || part.ino === ROOT_INODE) return undefined;
    if (part.ino !== directoryOf(position)) return undefined;
    const place = this.#at(part.ino);
    place.turns ??= new Turns();
    return place.turns;
  }

  /** Whether a session that has subtrees should take the whole volume instead. */
  offersVolume(session: SessionId, { isVolumeFree }: Standing, nowMs: number): boolean {
    const root = this.#at(ROOT_INODE);
    return isVolumeFree && root.isCalm(session, nowMs) && root.isDue(nowMs);
  }

  /** Records a grant. The root stands for the write delegation of the volume. */
  granted(session: SessionId, scope: InodeNumber | 'read', nowMs: number): void {
    (scope === 'read' ? this.#cached : this.#at(scope)).granted(session, nowMs);
    if (scope !== 'read') this.#at(scope).turns?.granted(session, nowMs);
  }

  /** Records that a write delegation has ended, whether or not it was recalled. */
  returned(session: SessionId, scope: InodeNumber, nowMs: number): void {
    const place = this.#places.peek(scope);
    if (place?.holder !== session) return;
    place.returned(nowMs);
    place.turns?.returned(nowMs);
  }

  /**
   * Records that a session could not get a write delegation. Returns true if the delegations in its
   * way are idle and should be recalled, which is at most once in each backoff.
   */
  refused(session: SessionId, scope: InodeNumber, nowMs: number): boolean {
    const place = this.#at(scope);
    if (!place.isDue(nowMs)) return false;
    place.backOff(nowMs);
    return place.isBusy(session) && place.isCalm(session, nowMs);
  }

  /** Whether a session keeps the volume busy, and no other has used it for a window. */
  isAlone(session: SessionId, nowMs: number): boolean {
    const root = this.#at(ROOT_INODE);
    return root.isBusy(session) && root.isCalm(session, nowMs);
  }

  /** Those of a session's subtrees that it should return, because it has many and they are idle. */
  surplusAmong(subtrees: readonly InodeNumber[], nowMs: number): readonly InodeNumber[] {
    if (subtrees.length < TUNING.subtreesOnTrial) return [];
    return subtrees.filter((top) => this.#places.peek(top)?.isIdle(nowMs) !== false);
  }

  #at(ino: InodeNumber): PlaceUse {
    let place = this.#places.get(ino);
    if (place === undefined) {
      place = new PlaceUse();
      this.#places.set(ino, place);
    }
    return place;
  }
}

/** An inode and its ancestors, nearest first. It ends with the root, however deep the inode is. */
function wayOf({ ino, above }: Position): readonly InodeNumber[] {
  const way = [ino, ...above];
  return way.at(-1) === ROOT_INODE ? way : [...way, ROOT_INODE];
}

/** The inode itself, or a file's directory. A file with names in several directories has none. */
function directoryOf({ ino, isDirectory, above }: Position): InodeNumber | undefined {
  return isDirectory ? ino : above[0];
}
