/** Decides which write delegations can be granted. The leader's policy decides which are wanted. */
import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { isDirectory, partWith } from '../no-cache/subtrees.ts';
import { countersOf } from '../sessions/counters.ts';
import { isOpen } from '../sessions/open-sessions.ts';
import {
  inodeRecordOf,
  isDelegatedToOthers,
  subtreeDelegations,
  wayUp,
  withAllAround,
} from './delegated-directories.ts';
import { ownDelegation, type Visitor } from './own-delegation.ts';
import { newShare } from './quota-grants.ts';

/**
 * Inode and content numbers that come with a new subtree, and with a renewal. Those that the session
 * does not use are never used, and a contended subtree may be granted several times a second.
 */
const NUMBERS = { first: 1_024, renewed: 16_384 };

/** Whether nothing keeps a session from getting the write delegation of the whole volume. */
export function isVolumeFree(context: Visitor): boolean {
  const { holders, noCache } = volumeOf(context);
  return (
    holders.every((other) => other === context.ordinal || !isOpen(context, other)) &&
    !isDelegatedToOthers(context) &&
    noCache.length === 0 &&
    // A batch must not wait for another shard.
    !context.transaction.restsOnPart(context.volume)
  );
}

/**
 * Grants a session those of the `wanted` subtrees that are free, and renews its numbers and quota
 * grant. Returns all its subtrees, or undefined if it has none of the wanted ones. Throws DELEGATED
 * while other sessions may have cached their contents.
 */
export function delegateDirectories(
  context: Context,
  wanted: readonly InodeNumber[],
  checkCaches: () => void,
): readonly InodeNumber[] | undefined {
  const { ordinal } = context;
  const { isSingle, nextInode } = volumeOf(context);
  const share = newShare(context, ordinal);
  if (share === undefined || isSingle) return undefined;
  if (context.transaction.restsOnPart(context.volume)) return undefined;
  // Unused numbers are wasted, and that must not exhaust the volume's inode numbers.
  if (nextInode > LIMITS.inodesMax / 2) return undefined;
  const others = subtreeDelegations(context).filter(({ holder }) => holder !== ordinal);
  if (others.length >= LIMITS.delegationHoldersMax) return undefined;
  const subtrees = new OwnSubtrees(
    context,
    others.flatMap((delegation) => delegation.directories),
  );
  if (wanted.filter((top) => subtrees.add(top)).length === 0) return undefined;
  const directories = subtrees.tops;
  const before = ownDelegation(context);
  const added = directories.filter((one) => before?.directories.includes(one) !== true);
  if (added.some((one) => partWith(context, one) === undefined)) checkCaches();
  const end = nextInode + (added.length > 0 ? NUMBERS.first : NUMBERS.renewed);
  const bounds = Object.keys(share).length > 0 && { share };
  changeVolume(context, {
    // The session may have had a write delegation of the whole volume that it has forgotten.
    isExclusive: false,
    nextInode: end,
    delegatedDirectories: [
      ...others,
      { holder: ordinal, directories, next: nextInode, end, ...bounds },
    ],
  });
  return directories;
}

/** A session's subtrees, which overlap neither each other nor those of other sessions. */
class OwnSubtrees {
  readonly #context: Context;
  readonly #ofOthers: ReadonlySet<InodeNumber>;
  readonly #noCache: readonly InodeNumber[];
  /** The tops of other sessions' delegations and of no-cache subtrees, and all their ancestors. */
  readonly #blocked: ReadonlySet<InodeNumber>;
  /** Each top with its path towards the root. */
  readonly #own: Map<InodeNumber, readonly InodeNumber[]>;
  readonly #countMax: number;

  constructor(context: Context, ofOthers: readonly InodeNumber[]) {
    this.#context = context;
    this.#ofOthers = new Set(ofOthers);
    this.#noCache = volumeOf(context).noCache.map(({ ino }) => ino);
    this.#blocked = withAllAround(context, [...ofOthers, ...this.#noCache]);
    const { directories = [] } = ownDelegation(context) ?? {};
    this.#own = new Map(directories.map((one) => [one, [...wayUp(context, one)]]));
    const left = LIMITS.delegatedInVolumeMax - ofOthers.length;
    this.#countMax = Math.min(LIMITS.delegatedDirectoriesMax, left);
  }

  get tops(): readonly InodeNumber[] {
    return [...this.#own.keys()];
  }

  /** Adds a subtree in place of those below it. Returns whether the session has it now. */
  add(top: InodeNumber): boolean {
    const context = this.#context;
    const way = [...wayUp(context, top)];
    // A removed file could be deleted before its delegation is returned.
    if (way.length === 0 || inodeRecordOf(context, top)?.nlink === 0) return false;
    if (way.some((ino) => this.#own.has(ino))) return true;
    if (way.some((ino) => this.#ofOthers.has(ino))) return false;
    if (this.#blocked.has(top) && !this.#isFreeTop(top)) return false;
    const below = [...this.#own].filter(([, path]) => path.includes(top));
    if (below.length === 0 && this.#own.size >= this.#countMax) return false;
    for (const [one] of below) this.#own.delete(one);
    this.#own.set(top, way);
    return true;
  }

  /** Whether this is the top of a no-cache subtree of which others have nothing but the name. They may cache a subdirectory. */
  #isFreeTop(top: InodeNumber): boolean {
    const context = this.#context;
    if (!this.#noCache.includes(top)) return false;
    if (!isDirectory(context, top)) return true;
    return (
      countersOf(context.transaction).level >= 4 &&
      inodeRecordOf(context, top)?.nlink === 2 &&
      !withAllAround(context, [...this.#ofOthers]).has(top)
    );
  }
}
