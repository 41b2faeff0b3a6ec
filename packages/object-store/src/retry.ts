/** Tries a request again that may work the next time, with growing pauses of random length. */

/** How often and how long. Times in milliseconds. */
export interface RetryPolicy {
  readonly attempts: number;
  readonly firstPauseMs: number;
  readonly pauseMsMax: number;
  /** When the attempts are used up, it goes on until so long after the first. */
  readonly outageMs?: number;
}

/** About half a minute in all, for a store that answers 503 or not at all. */
export const RETRY_POLICY: RetryPolicy = { attempts: 8, firstPauseMs: 250, pauseMsMax: 10_000 };

/** What a retry takes from outside. */
export interface RetrySurroundings {
  /** A number in [0, 1). */
  readonly random: () => number;
  readonly nowMs: () => number;
  readonly sleep: (ms: number, signal?: AbortSignal) => Promise<void>;
}

/** Wraps an error that another attempt may not meet; its `cause` is what is thrown in the end. */
export class TransientError extends Error {
  override readonly name = 'TransientError';
}

/** Runs `attempt` (numbered from 1) until it succeeds, fails for good, or the policy is used up. */
export async function withRetry<T>(
  attempt: (number: number) => Promise<T>,
  options: {
    readonly policy: RetryPolicy;
    readonly surroundings: RetrySurroundings;
    readonly signal?: AbortSignal;
    /** Told of each failure that only `outageMs` lets it go on after. */
    readonly onOutage?: (error: unknown) => void;
  },
): Promise<T> {
  const { policy, surroundings, signal, onOutage } = options;
  const untilMs = surroundings.nowMs() + (policy.outageMs ?? Number.NEGATIVE_INFINITY);
  for (let number = 1; ; number++) {
    try {
      signal?.throwIfAborted();
      return await attempt(number);
    } catch (error) {
      if (!(error instanceof TransientError)) throw error;
      const isUsedUp = number >= policy.attempts;
      if (signal?.aborted || (isUsedUp && surroundings.nowMs() >= untilMs)) throw error.cause;
      if (isUsedUp) onOutage?.(error.cause);
      // Full jitter: clients that failed together do not come back together.
      const limit = Math.min(policy.pauseMsMax, policy.firstPauseMs * 2 ** (number - 1));
      await surroundings.sleep(limit * surroundings.random(), signal).catch((cause: unknown) => {
        throw signal?.reason ?? cause;
      });
    }
  }
}
