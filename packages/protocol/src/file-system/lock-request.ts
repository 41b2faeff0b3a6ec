/** File locks, as programs ask for them. */
import type { InodeNumber } from '../ids.ts';

/**
 * 'posix': a byte range lock of fcntl(2). 'flock': a whole-file lock of flock(2). 'open': a whole-file read lock that a
 * mount takes by itself, to keep a shared memory file for its host until the last close (shared-memory.ts).
 * Locks of different families do not conflict.
 */
export type LockFamily = 'posix' | 'flock' | 'open';

/** A lock that is wanted, held or released. */
export interface LockRequest {
  readonly family: LockFamily;
  readonly type: 'read' | 'write' | 'unlock';
  /** First byte; end is exclusive, Number.MAX_SAFE_INTEGER stands for the end of file. Whole-file locks: 0 … max. */
  readonly start: number;
  readonly end: number;
  /**
   * Decimal text, unique within the session. A mount uses the kernel's lock owner, or the file
   * handle for whole-file locks.
   */
  readonly owner: string;
  readonly pid: number;
}

/** The reply to a granted lock. */
export interface LockAnswer {
  /** The file is a shared memory file, and belongs to this host for as long as the host has any lock on it. */
  readonly isSharedMemory?: boolean;
}

/** A lock that a program waits for. */
export interface AwaitedLock extends Pick<LockRequest, 'family' | 'start' | 'end'> {
  readonly ino: InodeNumber;
}

/** A query about the locks of a file. */
export type LockView =
  /**
   * Returns the first conflicting lock. With `confirmed`, the holders are asked first, because they
   * may have closed a file whose locks are still being released.
   */
  | {
      readonly view: 'test-lock';
      readonly ino: InodeNumber;
      readonly lock: LockRequest;
      readonly confirmed?: boolean;
    }
  /**
   * Replies when the lock may be free, or after lockWaitMs. Throws EDEADLK if the owners of the
   * conflicting locks wait for this owner, directly or through others.
   */
  | {
      readonly view: 'wait-for-lock';
      readonly ino: InodeNumber;
      readonly lock: LockRequest;
      /** Milliseconds that the caller has already waited. The longest waiter goes first. */
      readonly waitedMs: number;
    };
