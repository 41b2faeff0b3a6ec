/** Chooses the subtree delegations that a session is granted. */
import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { isDirectory, partWith } from '../no-cache/subtrees.ts';
import { inodeRecordOf, openHolds, wayUp, withAllAround } from './delegated-directories.ts';
import { ownDelegation } from './own-delegation.ts';
import { newShare } from './quota-grants.ts';

/** Inode and content numbers per grant. Those that the session does not use are never used. */
const NUMBERS = 16_384;
/**
 * The smaller first grant for a place that others use too, which may be granted many times a
 * second.
 */
const SHARED_NUMBERS = 1_024;

/** A request for subtree delegations: see 'acquire-delegation'. */
interface SubtreeRequest {
  readonly around: InodeNumber;
  readonly shared: readonly InodeNumber[];
  readonly orFile: boolean;
  readonly steady: readonly InodeNumber[];
}

/**
 * Grants a session subtree delegations around the requested inodes, or renews its numbers and quota
 * grant if it has them already. Returns all its delegated directories, or undefined if nothing
 * changed. Throws DELEGATED while other sessions may have cached their contents.
 */
export function delegateDirectories(
  context: Context,
  wish: SubtreeRequest,
  checkCaches: () => void,
): readonly InodeNumber[] | undefined {
  const { ordinal } = context;
  const { isSingle, nextInode } = volumeOf(context);
  const share = newShare(context, ordinal);
  if (share === undefined || isSingle) return undefined;
  // Unused numbers are wasted, and that must not exhaust the volume's inode numbers.
  if (nextInode > LIMITS.inodesMax / 2) return undefined;
  const others = openHolds(context).filter(({ holder }) => holder !== ordinal);
  if (others.length >= LIMITS.delegationHoldersMax) return undefined;
  const ofOthers = others.flatMap((hold) => hold.directories);
  const choice = new Choice(context, ofOthers, wish.shared);
  // Add the steady places first. Otherwise a steadily written log file would pull in the directory
  // that it shares with other hosts' logs.
  for (const place of wish.steady) choice.addSteady(place);
  const hasAround = choice.addAround(wish);
  const { directories } = choice;
  const before = ownDelegation(context);
  const added = directories.filter((one) => before?.directories.includes(one) !== true);
  if (!hasAround && added.length === 0) return undefined;
  if (added.some((one) => partWith(context, one) === undefined)) checkCaches();
  const isShared = added.length > 0 && added.every((one) => wish.shared.includes(one));
  const numbers = { next: nextInode, end: nextInode + (isShared ? SHARED_NUMBERS : NUMBERS) };
  const bounds = Object.keys(share).length > 0 && { share };
  changeVolume(context, {
    // The session may have had a write delegation of the whole volume that it has forgotten.
    isExclusive: false,
    nextInode: numbers.end,
    delegatedDirectories: [...others, { holder: ordinal, directories, ...numbers, ...bounds }],
  });
  return directories;
}

/**
 * Builds a session's set of delegated directories. From each added place it climbs as far as it can
 * without including what other sessions hold or use.
 */
class Choice {
  readonly #context: Context;
  readonly #ofOthers: ReadonlySet<InodeNumber>;
  readonly #noCache: readonly InodeNumber[];
  /** The tops of other sessions' delegations and of no-cache subtrees, and all their ancestors. */
  readonly #blocked: ReadonlySet<InodeNumber>;
  readonly #aboveShared: ReadonlySet<InodeNumber>;
  /** The chosen directories, each with its path towards the root. */
  readonly #own: Map<InodeNumber, readonly InodeNumber[]>;
  /** The most directories that the session may have when steady places are added. */
  readonly #steadyMax: number;

  constructor(context: Context, ofOthers: readonly InodeNumber[], shared: readonly InodeNumber[]) {
    this.#context = context;
    this.#ofOthers = new Set(ofOthers);
    this.#noCache = volumeOf(context).noCache.map(({ ino }) => ino);
    this.#blocked = withAllAround(context, [...ofOthers, ...this.#noCache]);
    this.#aboveShared = withAllAround(context, shared);
    const { directories = [] } = ownDelegation(context) ?? {};
    this.#own = new Map(directories.map((one) => [one, [...wayUp(context, one)]]));
    const left = Math.max(
      LIMITS.delegatedOnTrialMax,
      LIMITS.delegatedInVolumeMax - ofOthers.length,
    );
    this.#steadyMax = Math.min(LIMITS.delegatedDirectoriesMax, left);
  }

  get directories(): readonly InodeNumber[] {
    return [...this.#own.keys()];
  }

  /**
   * Adds the requested place. If others use even the inode's own directory, it still takes that
   * directory or, with `orFile`, the file. Returns false if it is refused.
   */
  addAround({ around, orFile }: SubtreeRequest): boolean {
    const way = this.#wayUp(around);
    if (way.some((ino) => this.#own.has(ino))) return true;
    const free = this.#freeOn(way).filter((ino) => orFile || isDirectory(this.#context, ino));
    return this.#add(this.#highestUnshared(free) ?? free[0], LIMITS.delegatedOnTrialMax);
  }

  /** Adds a steady place, but never one that others are known to use. */
  addSteady(place: InodeNumber): void {
    const way = this.#wayUp(place);
    if (way.some((ino) => this.#own.has(ino))) return;
    this.#add(this.#highestUnshared(this.#freeOn(way)), this.#steadyMax);
  }

  /** Skips removed files: one could be deleted before its delegation is returned. */
  #wayUp(from: InodeNumber): readonly InodeNumber[] {
    const context = this.#context;
    return [...wayUp(context, from)].filter((ino) => inodeRecordOf(context, ino)?.nlink !== 0);
  }

  #freeOn(way: readonly InodeNumber[]): readonly InodeNumber[] {
    if (way.some((ino) => this.#ofOthers.has(ino))) return [];
    // Nobody caches anything of such a file but its name, so delegating it costs other hosts
    // nothing.
    const isNoCacheFile = (ino: InodeNumber): boolean =>
      this.#noCache.includes(ino) && !isDirectory(this.#context, ino);
    return way.filter((ino) => !this.#blocked.has(ino) || isNoCacheFile(ino));
  }

  #highestUnshared(way: readonly InodeNumber[]): InodeNumber | undefined {
    return way.findLast((ino) => !this.#aboveShared.has(ino));
  }

  /** Adds a directory, which replaces the chosen directories below it. */
  #add(chosen: InodeNumber | undefined, countMax: number): boolean {
    if (chosen === undefined) return false;
    const below = [...this.#own].filter(([, way]) => way.includes(chosen));
    if (below.length === 0 && this.#own.size >= countMax) return false;
    for (const [one] of below) this.#own.delete(one);
    this.#own.set(chosen, [...wayUp(this.#context, chosen)]);
    return true;
  }
}
