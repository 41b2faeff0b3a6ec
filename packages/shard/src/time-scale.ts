/**
 * Lets tests shorten the long waits of a shard's leader: the leases of a mount that may come back, and the grace period of freed
 * chunks. Heartbeats and the 10 s lease of a running mount are not scaled, since a busy machine stalls a process for seconds.
 */
import { HoldfastError } from '@holdfast/protocol';

const VARIABLE = 'HOLDFAST_TEST_TIME_SCALE';

/** The factor that a value of the variable means. Throws EINVAL unless it is unset, or above 0 and at most 1. */
export function timeScaleOf(text: string | undefined): number {
  const factor = Number(text ?? 1);
  if (factor > 0 && factor <= 1) return factor;
  throw new HoldfastError(
    'EINVAL',
    `${VARIABLE} must be above 0 and at most 1; it is for tests, so unset it`,
  );
}

const FACTOR = timeScaleOf(process.env[VARIABLE]);

/** Whole milliseconds, by the factor of this process. */
export function scaled(ms: number): number {
  return Math.ceil(ms * FACTOR);
}
