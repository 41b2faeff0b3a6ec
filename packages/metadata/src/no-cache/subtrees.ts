/**
 * No-cache subtrees: parts of a volume that no host caches, so that changing them needs no recall.
 * One rule keeps that safe: an inode only becomes no-cache while nobody has a delegation. So
 * whatever a response allows a host to cache stays cacheable until the next recall. The same goes
 * for names, which are no-cache only below the top of a subtree.
 */
import {
  type Attributes,
  type InodeNumber,
  type NoCacheSubtree,
  type OperationAnswer,
  ROOT_INODE,
} from '@holdfast/protocol';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';
import { inodeKey } from '../format/keys.ts';
import { INODE } from '../format/records.ts';

/**
 * Yields an inode's ancestors (its last ones, if it was removed), nearest first. A file that has,
 * or had, names in several directories has none.
 */
export function* directoriesAbove(context: InVolume, ino: InodeNumber): Generator<InodeNumber> {
  let at = ino;
  for (let left = volumeOf(context).usedInodes; at !== ROOT_INODE && left > 0; left--) {
    const parent = context.transaction.read(INODE, inodeKey(context.volume, at))?.parent ?? 0;
    if (parent === 0) return;
    at = parent as InodeNumber;
    yield at;
  }
}

/** Whether an inode is there, and is a directory. */
export function isDirectory({ transaction, volume }: InVolume, ino: InodeNumber): boolean {
  return transaction.read(INODE, inodeKey(volume, ino))?.kind === 'directory';
}

/** The subtrees among `parts` that contain an inode, nearest first, except one whose top it is. */
function partsAbove(
  context: InVolume,
  ino: InodeNumber,
  parts: readonly NoCacheSubtree[],
): NoCacheSubtree[] {
  const levels = parts.some(({ isTree }) => isTree) ? Number.POSITIVE_INFINITY : 1;
  const above = [...directoriesAbove(context, ino).take(levels)];
  const hasIt = ({ ino: top, isTree }: NoCacheSubtree): boolean =>
    isTree === true || (top === above[0] && !isDirectory(context, ino));
  return above.flatMap((directory) => parts.filter((one) => one.ino === directory && hasIt(one)));
}

/** Whether the names of an inode may change without a recall. */
export function hasNoCacheNames(context: InVolume, ino: InodeNumber): boolean {
  return partsAbove(context, ino, volumeOf(context).noCache).length > 0;
}

/**
 * The outermost of `parts` that contains an inode. The default is the volume's no-cache subtrees.
 */
export function partWith(
  context: InVolume,
  ino: InodeNumber,
  parts: readonly NoCacheSubtree[] = volumeOf(context).noCache,
): NoCacheSubtree | undefined {
  if (parts.length === 0) return undefined;
  return partsAbove(context, ino, parts).at(-1) ?? parts.find((part) => part.ino === ino);
}

/**
 * Runs `move`, which moves a name. If that takes the inode into a no-cache subtree, the subtree
 * becomes cacheable again, because the moving host keeps its delegation and its cache of the inode.
 */
export function keepingCached<T>(context: Context, ino: InodeNumber, move: () => T): T {
  // A holder's list may be stale, so it could end a subtree that the shard keeps. It learns which
  // ones have ended from the reply to its batch.
  if (context.isHolder === true && context.isDone !== true) return move();
  const { noCache } = volumeOf(context);
  if (noCache.length === 0 || hasNoCacheNames(context, ino)) return move();
  const moved = move();
  const entered = partsAbove(context, ino, noCache);
  if (entered.length > 0)
    changeVolume(context, { noCache: noCache.filter((part) => !entered.includes(part)) });
  return moved;
}

/** Marks attributes that a session must not cache. Everything in a snapshot may be cached. */
export function withCaching(
  context: InVolume & { readonly at?: number },
  attributes: Attributes,
): Attributes {
  const isNoCache = context.at === undefined && partWith(context, attributes.ino) !== undefined;
  return isNoCache ? { ...attributes, isNoCache } : attributes;
}

/** {@link withCaching} for an inode that was found by its name. */
export function withCachingOfName(
  context: InVolume & { readonly at?: number },
  attributes: Attributes,
): Attributes {
  const told = withCaching(context, attributes);
  const isNameCached = told.isNoCache === true && !hasNoCacheNames(context, told.ino);
  return isNameCached ? { ...told, isNameCached } : told;
}

/** {@link withCaching} for the inodes of a listing, without walking to the root for each one. */
export function withCachingOfMany(
  context: InVolume & { readonly at?: number },
): (attributes: Attributes, parent: InodeNumber) => Attributes {
  const parts = context.at === undefined ? volumeOf(context).noCache : [];
  if (parts.length === 0) return (attributes) => attributes;
  const byPlace = new Map<string, readonly NoCacheSubtree[]>();
  return (attributes, parent) => {
    const { ino, kind } = attributes;
    const place = `${parent} ${kind}`;
    const around = byPlace.getOrInsertComputed(place, () => partsAbove(context, ino, parts));
    const isNoCache = around.length > 0 || parts.some((part) => part.ino === ino);
    return isNoCache ? { ...attributes, isNoCache } : attributes;
  };
}

/** {@link withCaching} of all attributes in the answer to a change of files. */
export function answerWithCaching(context: InVolume, answer: OperationAnswer): OperationAnswer {
  const { attributes, replaced, whiteout, directories } = answer;
  if (attributes === undefined || volumeOf(context).noCache.length === 0) return answer;
  const told = (one: Attributes): Attributes => withCaching(context, one);
  return {
    ...answer,
    attributes: told(attributes),
    ...(replaced && { replaced: told(replaced) }),
    ...(whiteout && { whiteout: told(whiteout) }),
    ...(directories && { directories: directories.map(told) }),
  };
}
