/** Chooses the directories that a session gets to hold. */
import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { isDirectory, partWith } from '../no-cache/subtrees.ts';
import { inodeRecordOf, openHolds, wayUp, withAllAround } from './delegated-directories.ts';
import { ownHold } from './own-delegation.ts';
import { newShare } from './quota-shares.ts';

/** Numbers for inodes and contents that a session gets at a time; what it does not use of them is not used at all. */
const NUMBERS = 16_384;
/** The same at first in a place that others use too, which may be granted many times a second. */
const SHARED_NUMBERS = 1_024;

/** What a session says when it asks for directories: see 'acquire-delegation'. */
interface HoldWish {
  readonly around: InodeNumber;
  readonly shared: readonly InodeNumber[];
  readonly orFile: boolean;
  readonly steady: readonly InodeNumber[];
}

/**
 * Gives a session the directories in which some inodes lie, or new numbers and a new share when it has them. Answers
 * all that it holds then; undefined: nothing has changed. DELEGATED while others may have cached what they saw in them.
 */
export function holdDirectories(
  context: Context,
  wish: HoldWish,
  checkCaches: () => void,
): readonly InodeNumber[] | undefined {
  const { ordinal } = context;
  const { isSingle, nextInode } = volumeOf(context);
  const share = newShare(context, ordinal);
  if (share === undefined || isSingle) return undefined;
  // What sessions do not use of their numbers must not cost the volume all that it has.
  if (nextInode > LIMITS.inodesMax / 2) return undefined;
  const others = openHolds(context).filter(({ holder }) => holder !== ordinal);
  if (others.length >= LIMITS.delegationHoldersMax) return undefined;
  const ofOthers = others.flatMap((hold) => hold.directories);
  const choice = new Choice(context, ofOthers, wish.shared);
  // First, or a steady log would bring the directory that it shares with the logs of others.
  for (const place of wish.steady) choice.addSteady(place);
  const hasAround = choice.addAround(wish);
  const { directories } = choice;
  const before = ownHold(context);
  const added = directories.filter((one) => before?.directories.includes(one) !== true);
  if (!hasAround && added.length === 0) return undefined;
  if (added.some((one) => partWith(context, one) === undefined)) checkCaches();
  const isShared = added.length > 0 && added.every((one) => wish.shared.includes(one));
  const numbers = { next: nextInode, end: nextInode + (isShared ? SHARED_NUMBERS : NUMBERS) };
  const bounds = Object.keys(share).length > 0 && { share };
  changeVolume(context, {
    // It had all of the volume, and does not know any more.
    isExclusive: false,
    nextInode: numbers.end,
    heldDirectories: [...others, { holder: ordinal, directories, ...numbers, ...bounds }],
  });
  return directories;
}

/** What a session will hold, as places are added. From each it goes up as far as it can without taking in what others hold or use. */
class Choice {
  readonly #context: Context;
  readonly #ofOthers: ReadonlySet<InodeNumber>;
  readonly #uncached: readonly InodeNumber[];
  /** What others hold, what is uncached, and all above these. */
  readonly #blocked: ReadonlySet<InodeNumber>;
  readonly #aboveShared: ReadonlySet<InodeNumber>;
  /** Each with its way up. */
  readonly #own: Map<InodeNumber, readonly InodeNumber[]>;
  /** How many the session may hold, with steady places. */
  readonly #steadyMax: number;

  constructor(context: Context, ofOthers: readonly InodeNumber[], shared: readonly InodeNumber[]) {
    this.#context = context;
    this.#ofOthers = new Set(ofOthers);
    this.#uncached = volumeOf(context).uncached.map(({ ino }) => ino);
    this.#blocked = withAllAround(context, [...ofOthers, ...this.#uncached]);
    this.#aboveShared = withAllAround(context, shared);
    const { directories = [] } = ownHold(context) ?? {};
    this.#own = new Map(directories.map((one) => [one, [...wayUp(context, one)]]));
    const left = Math.max(LIMITS.heldOnTrialMax, LIMITS.heldInVolumeMax - ofOthers.length);
    this.#steadyMax = Math.min(LIMITS.heldDirectoriesMax, left);
  }

  get directories(): readonly InodeNumber[] {
    return [...this.#own.keys()];
  }

  /** If others use even the inode's own directory, it is that one all the same, or with `orFile` the file. False: refused. */
  addAround({ around, orFile }: HoldWish): boolean {
    const way = this.#wayUp(around);
    if (way.some((ino) => this.#own.has(ino))) return true;
    const free = this.#freeOn(way).filter((ino) => orFile || isDirectory(this.#context, ino));
    return this.#add(this.#highestUnshared(free) ?? free[0], LIMITS.heldOnTrialMax);
  }

  /** Never takes what others are known to use. */
  addSteady(place: InodeNumber): void {
    const way = this.#wayUp(place);
    if (way.some((ino) => this.#own.has(ino))) return;
    this.#add(this.#highestUnshared(this.#freeOn(way)), this.#steadyMax);
  }

  /** A removed file is not held by itself: it could be gone before it is given back. */
  #wayUp(from: InodeNumber): readonly InodeNumber[] {
    const context = this.#context;
    return [...wayUp(context, from)].filter((ino) => inodeRecordOf(context, ino)?.nlink !== 0);
  }

  #freeOn(way: readonly InodeNumber[]): readonly InodeNumber[] {
    if (way.some((ino) => this.#ofOthers.has(ino))) return [];
    // Nobody caches anything of such a file but its name, so its hold costs other hosts nothing.
    const isUncachedFile = (ino: InodeNumber): boolean =>
      this.#uncached.includes(ino) && !isDirectory(this.#context, ino);
    return way.filter((ino) => !this.#blocked.has(ino) || isUncachedFile(ino));
  }

  #highestUnshared(way: readonly InodeNumber[]): InodeNumber | undefined {
    return way.findLast((ino) => !this.#aboveShared.has(ino));
  }

  /** It takes the place of those below it. */
  #add(chosen: InodeNumber | undefined, countMax: number): boolean {
    if (chosen === undefined) return false;
    const below = [...this.#own].filter(([, way]) => way.includes(chosen));
    if (below.length === 0 && this.#own.size >= countMax) return false;
    for (const [one] of below) this.#own.delete(one);
    this.#own.set(chosen, [...wayUp(this.#context, chosen)]);
    return true;
  }
}
