/** Repeats work that nobody waits for, until it succeeds. */
import { HoldfastError } from '@holdfast/protocol';

/** Milliseconds between two tries. */
const AGAIN_MS = 1_000;

/** Tries until it works or `isClosed`. Its pauses keep no process alive. Throws only what is no HoldfastError. */
export async function keepTrying(
  attempt: () => Promise<unknown>,
  isClosed: () => boolean,
): Promise<void> {
  while (!isClosed()) {
    try {
      await attempt();
      return;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, AGAIN_MS).unref());
  }
}
