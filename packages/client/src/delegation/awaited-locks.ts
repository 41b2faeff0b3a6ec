/** Locks that programs on other hosts were waiting for when a hold began. */
import { type AwaitedLock, LIMITS, type Operation } from '@holdfast/protocol';

/** Milliseconds after which all who still wait have asked again, and so have recalled the hold. */
const AWAITED_MS = 2 * LIMITS.lockWaitMs;

/** Such a lock must be given up in the shard. Else programs here could pass it among themselves for ever. */
export class AwaitedLocks {
  #locks: readonly AwaitedLock[] = [];
  #untilMs = 0;

  /** A hold was granted, and the leader has named these. */
  granted(locks: readonly AwaitedLock[] = []): void {
    this.#locks = locks;
    this.#untilMs = performance.now() + AWAITED_MS;
  }

  /** Whether an operation may take or give up a lock in the way of one of them. */
  areTouchedBy(operation: Operation): boolean {
    return touchesAny(operation, this.#locks) && performance.now() <= this.#untilMs;
  }
}

/** Whether an operation may take or give up a lock in the way of one of these. */
export function touchesAny(operation: Operation, locks: readonly AwaitedLock[]): boolean {
  if (operation.op !== 'set-lock' && operation.op !== 'release-locks') return false;
  const { family, start, end } =
    operation.op === 'set-lock' ? operation.lock : { ...operation, start: 0, end: Infinity };
  return locks.some(
    (lock) =>
      lock.ino === operation.ino && lock.family === family && lock.start < end && start < lock.end,
  );
}
