/**
 * Prevents the reuse of inode numbers whose changes were lost. A program may still have a lost
 * directory as its working directory, and would then work in whatever got its number.
 */
import { LIMITS } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { isOpen } from '../sessions/open-sessions.ts';

/** A change takes one number at most. This is twice the limit on unsent changes, because those under way may go past it. */
const SKIPPED = 2 * LIMITS.unsentStepsMax;

/**
 * Revokes a write delegation of the whole volume that was never returned, and skips the numbers
 * that its holder may have used.
 */
export function skipLostNumbers(context: Context): void {
  changeVolume(context, { isExclusive: false, nextInode: volumeOf(context).nextInode + SKIPPED });
}

/**
 * Whether a session ended with a write delegation of the whole volume, and no command has touched
 * the volume since.
 */
export function isHolderGone(context: Context): boolean {
  const { isExclusive, holders } = volumeOf(context);
  return isExclusive && !holders.some((one) => one === context.ordinal || isOpen(context, one));
}
