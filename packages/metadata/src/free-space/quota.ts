/**
 * A volume's quota: how many bytes and inodes it may have. Only what would add to them is refused. A session that holds
 * directories sees only a part of the volume: it has a share of what is left, and goes by that.
 */
import { HoldfastError } from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { checkNothingHeld } from '../delegation/delegated-directories.ts';
import type { QuotaShare } from '../delegation/delegation-record.ts';
import { changeOwnHold, ownHold } from '../delegation/own-delegation.ts';
import { leftOfQuota } from '../delegation/quota-shares.ts';

/** To be called before the volume grows by so many bytes. EDQUOT; DELEGATED when that depends on what sessions hold. */
export function takeQuotaBytes(context: Context, addedBytes: number): void {
  const { usedBytes, quotaBytes, orphanBytes } = volumeOf(context);
  if (addedBytes <= 0 || quotaBytes === 0) return;
  if (take(context, 'bytes', addedBytes)) return;
  const later = withoutOrphans(usedBytes - orphanBytes, quotaBytes - addedBytes);
  throw new HoldfastError('EDQUOT', undefined, { detail: { usedBytes, quotaBytes, ...later } });
}

/** The same before it gets one more inode. */
export function takeQuotaInode(context: Context): void {
  const { usedInodes, quotaInodes, orphanInodes } = volumeOf(context);
  if (quotaInodes === 0) return;
  if (take(context, 'inodes', 1)) return;
  const later = withoutOrphans(usedInodes - orphanInodes, quotaInodes - 1);
  throw new HoldfastError('EDQUOT', undefined, { detail: { usedInodes, quotaInodes, ...later } });
}

/** Tells the use up to which a change fits, if it would once the files without a name are gone. */
function withoutOrphans(used: number, fitsUpTo: number): { readonly fitsUpTo?: number } {
  return used <= fitsUpTo ? { fitsUpTo } : {};
}

/** False: there is not so much. */
function take(context: Context, what: keyof QuotaShare, count: number): boolean {
  const own = context.isHolder === true ? ownHold(context) : undefined;
  if (own !== undefined) {
    const left = (own.share?.[what] ?? 0) - count;
    if (left < 0 && context.isDone !== true) return false;
    changeOwnHold(context, { share: { ...own.share, [what]: Math.max(0, left) } });
    return true;
  }
  if (context.isDone === true || count <= (leftOfQuota(context)[what] ?? 0)) return true;
  // Holders may not have used their shares, and may have removed files.
  checkNothingHeld(context);
  return false;
}
