/** Retries a change that the cluster refused only because it might be a delayed request. */
import { HoldfastError } from './errors.ts';

const TIMES_MAX = 10;

/**
 * Retries `ask` while its error says `mayBeLate`. `ask` must read the cluster's current position
 * and send it with the change. Only a caller that is still waiting may read the position again: see
 * docs/decisions/0028-late-changes.md.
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
