/** Operations that add and remove no-cache subtrees: see no-cache/subtrees.ts. */
import { LIMITS, type Operation, type OperationAnswer } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { checkDelegatedIn, checkNotDelegated } from '../delegation/delegated-directories.ts';
import { inodeOf } from '../namespace/inodes.ts';
import { checkDelegation } from './volumes.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** See 'stop-caching'. The function below is likewise documented at its operation. */
export function stopCaching(
  context: Context,
  { ino, isTree }: Of<'stop-caching'>,
): OperationAnswer {
  const { noCache, isSingle } = volumeOf(context);
  if (isSingle) return {};
  const others = noCache.filter((part) => part.ino !== ino);
  // With a partially copied base, an inode's ancestors could not be found without asking another
  // shard.
  if (others.length >= LIMITS.noCacheSubtreesMax || context.transaction.restsOnPart(context.volume))
    return {};
  // The inode must exist. Otherwise it could be created later in a delegated directory, whose
  // holder would not know that it is no-cache.
  inodeOf(context, ino);
  const part = { ino, ...(isTree === true && { isTree }) };
  checkDelegation(context);
  // A holder answers from its own copy of the volume's record, which would lack the new subtree.
  checkDelegatedIn(context, part);
  changeVolume(context, { noCache: [...others, part] });
  return {};
}

export function resumeCaching(context: Context, { ino }: Of<'resume-caching'>): OperationAnswer {
  // Only this entry tells the holder of a no-cache file that others may have cached its name.
  checkNotDelegated(context, ino);
  const noCache = volumeOf(context).noCache.filter((part) => part.ino !== ino);
  changeVolume(context, { noCache });
  return {};
}
