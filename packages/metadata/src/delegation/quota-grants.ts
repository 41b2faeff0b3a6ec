/** Divides a volume's remaining quota among the sessions with subtree delegations. */
import { type InVolume, volumeOf } from '../context.ts';
import { isOpen } from '../sessions/open-sessions.ts';
import type { QuotaGrant } from './delegation-record.ts';

/** A session is granted 1/PARTS of the remaining quota, which leaves some for later sessions. */
const PARTS = 4;

/**
 * The quota that is neither used nor granted. The grant of the session with ordinal `but` counts as
 * free.
 */
export function leftOfQuota(context: InVolume, but = 0): QuotaGrant {
  const { quotaBytes, usedBytes, quotaInodes, usedInodes, delegatedDirectories } =
    volumeOf(context);
  const subtrees = delegatedDirectories.filter(
    ({ holder }) => holder !== but && isOpen(context, holder),
  );
  const given = (what: keyof QuotaGrant): number =>
    subtrees.reduce((sum, { share }) => sum + (share?.[what] ?? 0), 0);
  return {
    ...(quotaBytes > 0 && { bytes: quotaBytes - usedBytes - given('bytes') }),
    ...(quotaInodes > 0 && { inodes: quotaInodes - usedInodes - given('inodes') }),
  };
}

/** A new quota grant to replace a session's current one; undefined if too little quota is left. */
export function newShare(context: InVolume, ordinal: number): QuotaGrant | undefined {
  const left = Object.entries(leftOfQuota(context, ordinal));
  if (left.some(([, count]) => count < PARTS)) return undefined;
  return Object.fromEntries(left.map(([what, count]) => [what, Math.floor(count / PARTS)]));
}

/** Whether less than half of a quota grant is left, so that it should be renewed. */
export function isShareSpent(first: QuotaGrant = {}, now: QuotaGrant = {}): boolean {
  const isLow = (what: keyof QuotaGrant): boolean => (now[what] ?? 0) < (first[what] ?? 0) / 2;
  return isLow('bytes') || isLow('inodes');
}
