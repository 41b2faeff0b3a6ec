/**
 * Parts of a volume that no host caches, so that changing them recalls nothing. One rule keeps that safe: an inode only
 * becomes uncached while nobody has a delegation. So what an answer allows to cache stays so until the next recall.
 */
import {
  type Attributes,
  type InodeNumber,
  type OperationAnswer,
  ROOT_INODE,
  type UncachedPart,
} from '@holdfast/protocol';
import { changeVolume, type InVolume, volumeOf } from './context.ts';
import { inodeKey } from './keys.ts';
import { INODE } from './records.ts';

/** The directories in which an inode lies or lay last, the nearest first. None for a file that has, or had, names in several. */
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

/** Those of some parts that have an inode because of where it lies, the nearest first. */
function partsAbove(
  context: InVolume,
  ino: InodeNumber,
  parts: readonly UncachedPart[],
): UncachedPart[] {
  const levels = parts.some(({ isTree }) => isTree) ? Number.POSITIVE_INFINITY : 1;
  const above = [...directoriesAbove(context, ino).take(levels)];
  const hasIt = ({ ino: top, isTree }: UncachedPart): boolean =>
    isTree === true || (top === above[0] && !isDirectory(context, ino));
  return above.flatMap((directory) => parts.filter((one) => one.ino === directory && hasIt(one)));
}

/** The widest of some parts that has an inode; by default of those that are uncached. */
export function partWith(
  context: InVolume,
  ino: InodeNumber,
  parts: readonly UncachedPart[] = volumeOf(context).uncached,
): UncachedPart | undefined {
  if (parts.length === 0) return undefined;
  return partsAbove(context, ino, parts).at(-1) ?? parts.find((part) => part.ino === ino);
}

/**
 * Does a move of an inode. If that takes it into an uncached part, the part is cached again: the host that moves it keeps its
 * delegation, and what it has cached of the inode.
 */
export function keepingCached<T>(context: InVolume, ino: InodeNumber, move: () => T): T {
  const { uncached } = volumeOf(context);
  if (uncached.length === 0 || partsAbove(context, ino, uncached).length > 0) return move();
  const moved = move();
  const entered = partsAbove(context, ino, uncached);
  if (entered.length > 0)
    changeVolume(context, { uncached: uncached.filter((part) => !entered.includes(part)) });
  return moved;
}

/** Attributes as a session is told them. Of a snapshot all may be cached. */
export function withCaching(
  context: InVolume & { readonly at?: number },
  attributes: Attributes,
): Attributes {
  const isUncached = context.at === undefined && partWith(context, attributes.ino) !== undefined;
  return isUncached ? { ...attributes, isUncached } : attributes;
}

/** {@link withCaching} for the many inodes of a listing: the way to the root, which may be long, is not gone for each. */
export function withCachingOfMany(
  context: InVolume & { readonly at?: number },
): (attributes: Attributes, parent: InodeNumber) => Attributes {
  const parts = context.at === undefined ? volumeOf(context).uncached : [];
  if (parts.length === 0) return (attributes) => attributes;
  const byPlace = new Map<string, boolean>();
  return (attributes, parent) => {
    const { ino, kind } = attributes;
    const place = `${parent} ${kind}`;
    const isBelow = byPlace.get(place) ?? partsAbove(context, ino, parts).length > 0;
    byPlace.set(place, isBelow);
    const isUncached = isBelow || parts.some((part) => part.ino === ino);
    return isUncached ? { ...attributes, isUncached } : attributes;
  };
}

/** {@link withCaching} of all attributes in the answer to a change of files. */
export function answerWithCaching(context: InVolume, answer: OperationAnswer): OperationAnswer {
  const { attributes, replaced, whiteout, directories } = answer;
  if (attributes === undefined || volumeOf(context).uncached.length === 0) return answer;
  const told = (one: Attributes): Attributes => withCaching(context, one);
  return {
    ...answer,
    attributes: told(attributes),
    ...(replaced && { replaced: told(replaced) }),
    ...(whiteout && { whiteout: told(whiteout) }),
    ...(directories && { directories: directories.map(told) }),
  };
}
