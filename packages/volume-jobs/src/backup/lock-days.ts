/** Operators give the period of Object Lock in days, and repositories keep it in milliseconds. */
import type { Repository } from '@holdfast/backup';
import { LOCK_DAYS_MAX } from '@holdfast/protocol';

const DAY_MS = 86_400_000;

/** In milliseconds. */
export function lockPeriodOf(days: number): number {
  return days * DAY_MS;
}

/** The days for which the repository at a place says that it is locked; 0: it is not. Only S3 has locks, whatever a copy says. */
export function lockDaysOf({ lockPeriodMs }: Repository, place: string): number {
  return place.startsWith('s3:') ? Math.min(LOCK_DAYS_MAX, Math.ceil(lockPeriodMs / DAY_MS)) : 0;
}
