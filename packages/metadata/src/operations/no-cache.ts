/** Operations that say which parts of a volume no host caches: see no-cache/subtrees.ts. */
import { LIMITS, type Operation, type OperationAnswer } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { checkHeldIn, checkNotHeld } from '../delegation/delegated-directories.ts';
import { inodeOf } from '../namespace/inodes.ts';
import { checkDelegation } from './volumes.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** See the operation; likewise below. */
export function stopCaching(
  context: Context,
  { ino, isTree }: Of<'stop-caching'>,
): OperationAnswer {
  const { uncached, isSingle } = volumeOf(context);
  if (isSingle) return {};
  const others = uncached.filter((part) => part.ino !== ino);
  // Where an inode lies could not be told without asking another shard.
  if (others.length >= LIMITS.uncachedPartsMax || context.transaction.restsOnPart(context.volume))
    return {};
  // Else it could be made later in a held directory, whose holder would not know of the part.
  inodeOf(context, ino);
  const part = { ino, ...(isTree === true && { isTree }) };
  checkDelegation(context);
  // A holder answers from its own copy of the volume's record, which would not have the part.
  checkHeldIn(context, part);
  changeVolume(context, { uncached: [...others, part] });
  return {};
}

export function resumeCaching(context: Context, { ino }: Of<'resume-caching'>): OperationAnswer {
  // Only the part tells the holder of an uncached file that others may have cached its name.
  checkNotHeld(context, ino);
  const uncached = volumeOf(context).uncached.filter((part) => part.ino !== ino);
  changeVolume(context, { uncached });
  return {};
}
