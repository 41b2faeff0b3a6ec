/** Sends a volume's changes however long that takes, because they were already acknowledged. */
import { HoldfastError, LIMITS } from '@holdfast/protocol';

/** Milliseconds of backoff after an outage, for sends in the background. */
export const RETRY_MS = 1_000;

/** What {@link sendAll} works with. */
export interface Unsent {
  readonly isLeft: () => boolean;
  /** Throws outages, and any error that has lost the changes. */
  readonly send: () => Promise<void>;
  /**
   * Called at each failed try once the outage is longer than a lease, so programs can stop waiting.
   */
  readonly onLongOutage: (error: HoldfastError) => void;
}

/** Resolves when all is sent, or lost. */
export async function sendAll({ isLeft, send, onLongOutage }: Unsent): Promise<void> {
  const longFromMs = performance.now() + LIMITS.sessionLeaseMs;
  while (isLeft()) {
    try {
      await send();
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      if (!isLeft()) return;
      if (performance.now() > longFromMs) onLongOutage(error);
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}
