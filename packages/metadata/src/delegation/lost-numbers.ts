/**
 * Keeps the inode numbers of lost changes from being given again. A program may still have a lost directory as its working
 * directory, and would then work in whatever got its number.
 */
import { LIMITS } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { isOpen } from '../sessions/open-sessions.ts';

/** A change takes one number at most. This is twice the limit on unsent changes, because those under way may go past it. */
const SKIPPED = 2 * LIMITS.unsentStepsMax;

/** Ends a hold of the whole volume that was not given back, and skips the numbers that its host may have used. */
export function skipLostNumbers(context: Context): void {
  changeVolume(context, { isExclusive: false, nextInode: volumeOf(context).nextInode + SKIPPED });
}

/** Whether a session has ended while it held all of the volume, and nothing was done to the volume since. */
export function isHolderGone(context: Context): boolean {
  const { isExclusive, holders } = volumeOf(context);
  return isExclusive && !holders.some((one) => one === context.ordinal || isOpen(context, one));
}
