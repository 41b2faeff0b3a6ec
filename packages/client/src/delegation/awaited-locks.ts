/** Locks that programs on other hosts were waiting for when a write delegation began. */
import { type AwaitedLock, LIMITS, type Operation } from '@holdfast/protocol';

/** Milliseconds after which all remaining waiters have asked again, and so caused a recall. */
const AWAITED_MS = 2 * LIMITS.lockWaitMs;

/** Such a lock must be released in the shard, or local programs could pass it around for ever. */
export class AwaitedLocks {
  #locks: readonly AwaitedLock[] = [];
  #untilMs = 0;

  /** Records the locks that the leader named when it granted a write delegation. */
  granted(locks: readonly AwaitedLock[] = []): void {
    this.#locks = locks;
    this.#untilMs = performance.now() + AWAITED_MS;
  }

  /** Whether an operation may take or release a lock that overlaps an awaited one. */
  areTouchedBy(operation: Operation): boolean {
    return touchesAny(operation, this.#locks) && performance.now() <= this.#untilMs;
  }
}

/** Whether an operation may take or release a lock that overlaps one of `locks`. */
export function touchesAny(operation: Operation, locks: readonly AwaitedLock[]): boolean {
  if (operation.op !== 'set-lock' && operation.op !== 'release-locks') return false;
  const { family, start, end } =
    operation.op === 'set-lock' ? operation.lock : { ...operation, start: 0, end: Infinity };
  return locks.some(
    (lock) =>
      lock.ino === operation.ino && lock.family === family && lock.start < end && start < lock.end,
  );
}
