/** Asks anew for a change that the cluster has refused only because it cannot tell whether it is late. */
import { HoldfastError } from './errors.ts';

const TIMES_MAX = 10;

/**
 * `ask` reads where the cluster stands, and sends that with its change. Only a caller that still waits may read it anew:
 * see docs/decisions/0028-late-changes.md.
 */
export async function askAnew<T>(ask: () => Promise<T>): Promise<T> {
  for (let times = 1; ; times++) {
    try {
      return await ask();
    } catch (error) {
      const mayBeLate = error instanceof HoldfastError && error.detail['mayBeLate'] === true;
      if (!mayBeLate || times === TIMES_MAX) throw error;
    }
  }
}
