/** Has a restore say that it waits for the lock of its repository. */
import { describeFailure, HoldfastError } from '@holdfast/protocol';

/** Whether somebody's lock of the repository was in the way. Nothing has been written then. */
export function isLockedOut(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === 'EBUSY' && 'lock' in error.detail;
}

/** Runs `work` without waiting. If the repository is locked, tells whose lock it is, and runs it again with `lockWaitMs`. */
export async function tellingOfLock<T>(
  lockWaitMs: number,
  onNotice: ((text: string) => void) | undefined,
  work: (lockWaitMs: number) => Promise<T>,
): Promise<T> {
  try {
    return await work(0);
  } catch (error) {
    if (lockWaitMs === 0 || !isLockedOut(error)) throw error;
    onNotice?.(`waiting up to ${Math.round(lockWaitMs / 1_000)} s: ${describeFailure(error)}`);
    return work(lockWaitMs);
  }
}
