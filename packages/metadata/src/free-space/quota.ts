/**
 * Enforces a volume's quota of bytes and inodes. Only changes that add to them are refused. A
 * session with subtree delegations sees only part of the volume, so it checks against its grant of
 * the remaining quota. A restore or receive is not held to it: the original may have been over its
 * quota, and old and new files need space at the same time.
 */
import { FILLS_AT, HoldfastError, RECEIVES_AT, RESTORES_AT, ROOT_INODE } from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { checkNothingDelegated } from '../delegation/delegated-directories.ts';
import type { QuotaGrant } from '../delegation/delegation-record.ts';
import { changeOwnDelegation, ownDelegation } from '../delegation/own-delegation.ts';
import { leftOfQuota } from '../delegation/quota-grants.ts';
import { locksKey } from '../format/keys.ts';
import { LOCKS } from '../format/shard-records.ts';
import { countersOf } from '../sessions/counters.ts';

const EXEMPTION_LEVEL = 4;
const EXEMPTING_LOCKS: ReadonlySet<number> = new Set([RECEIVES_AT, RESTORES_AT, FILLS_AT]);

/**
 * Call this before the volume grows by `addedBytes`. Throws EDQUOT, or DELEGATED if the outcome
 * depends on subtree delegations.
 */
export function takeQuotaBytes(context: Context, addedBytes: number): void {
  const { usedBytes, quotaBytes, orphanBytes } = volumeOf(context);
  if (addedBytes <= 0 || quotaBytes === 0) return;
  if (take(context, 'bytes', addedBytes) || isExempt(context)) return;
  const later = withoutOrphans(usedBytes - orphanBytes, quotaBytes - addedBytes);
  throw new HoldfastError('EDQUOT', undefined, { detail: { usedBytes, quotaBytes, ...later } });
}

/** Like {@link takeQuotaBytes}, before the volume gets one more inode. */
export function takeQuotaInode(context: Context): void {
  const { usedInodes, quotaInodes, orphanInodes } = volumeOf(context);
  if (quotaInodes === 0) return;
  if (take(context, 'inodes', 1) || isExempt(context)) return;
  const later = withoutOrphans(usedInodes - orphanInodes, quotaInodes - 1);
  throw new HoldfastError('EDQUOT', undefined, { detail: { usedInodes, quotaInodes, ...later } });
}

/** Whether the session restores into the volume, or receives. That ends with its lock, also if it is killed. */
function isExempt({ transaction, volume, ordinal }: Context): boolean {
  const locks = transaction.read(LOCKS, locksKey(volume, ROOT_INODE))?.posix ?? [];
  const isLocked = locks.some(
    ({ start, holder }) => holder === ordinal && EXEMPTING_LOCKS.has(start),
  );
  return isLocked && countersOf(transaction).level >= EXEMPTION_LEVEL;
}

/**
 * If the change would fit once the orphans are gone, reports the highest usage at which it fits.
 */
function withoutOrphans(used: number, fitsUpTo: number): { readonly fitsUpTo?: number } {
  return used <= fitsUpTo ? { fitsUpTo } : {};
}

/** Returns false if not enough quota is left. */
function take(context: Context, what: keyof QuotaGrant, count: number): boolean {
  const own = context.isHolder === true ? ownDelegation(context) : undefined;
  if (own !== undefined) {
    const left = (own.share?.[what] ?? 0) - count;
    if (left < 0 && context.isDone !== true) return false;
    changeOwnDelegation(context, { share: { ...own.share, [what]: Math.max(0, left) } });
    return true;
  }
  if (context.isDone === true || count <= (leftOfQuota(context)[what] ?? 0)) return true;
  // Recall before refusing: holders may not have used their grants, and may have removed files.
  checkNothingDelegated(context);
  return false;
}
