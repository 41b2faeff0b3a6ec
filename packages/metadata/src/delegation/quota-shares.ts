/** Divides what is left of a volume's quota among the sessions that hold directories of it. */
import { type InVolume, volumeOf } from '../context.ts';
import { isOpen } from '../sessions/open-sessions.ts';
import type { QuotaShare } from './delegation-record.ts';

/** A session gets one in so many of what is left, so that there is some for those who come later. */
const PARTS = 4;

/** What is neither used nor in the share of a session; `but` is the ordinal of one whose share counts as free. */
export function leftOfQuota(context: InVolume, but = 0): QuotaShare {
  const { quotaBytes, usedBytes, quotaInodes, usedInodes, heldDirectories } = volumeOf(context);
  const holds = heldDirectories.filter(({ holder }) => holder !== but && isOpen(context, holder));
  const given = (what: keyof QuotaShare): number =>
    holds.reduce((sum, { share }) => sum + (share?.[what] ?? 0), 0);
  return {
    ...(quotaBytes > 0 && { bytes: quotaBytes - usedBytes - given('bytes') }),
    ...(quotaInodes > 0 && { inodes: quotaInodes - usedInodes - given('inodes') }),
  };
}

/** A new share for the session of an ordinal, in place of the one that it has. Undefined: too little is left. */
export function newShare(context: InVolume, ordinal: number): QuotaShare | undefined {
  const left = Object.entries(leftOfQuota(context, ordinal));
  if (left.some(([, count]) => count < PARTS)) return undefined;
  return Object.fromEntries(left.map(([what, count]) => [what, Math.floor(count / PARTS)]));
}

/** Whether so little is left of a share that it is time for another one. */
export function isShareSpent(first: QuotaShare = {}, now: QuotaShare = {}): boolean {
  const isLow = (what: keyof QuotaShare): boolean => (now[what] ?? 0) < (first[what] ?? 0) / 2;
  return isLow('bytes') || isLow('inodes');
}
