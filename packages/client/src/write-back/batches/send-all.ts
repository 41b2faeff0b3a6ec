/** Sends a volume's changes however long that takes: programs were told that they are done. */
import { HoldfastError, LIMITS } from '@holdfast/protocol';

/** Milliseconds after an outage until the next try, when nobody waits. */
export const RETRY_MS = 1_000;

/** What {@link sendAll} works with. */
export interface Unsent {
  readonly isLeft: () => boolean;
  /** Throws outages, and what has made the changes void. */
  readonly send: () => Promise<void>;
  /** Told at each failed try, once it has gone on for longer than a lease: programs are not to wait without a bound. */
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
