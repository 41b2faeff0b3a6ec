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
  /** Unique within the session; decimal text. Of a mount the kernel's number of the owner, for whole-file locks the file's handle. */
  readonly owner: string;
  readonly pid: number;
}

/** What is known when a lock has been granted. */
export interface LockAnswer {
  /** The file is a shared memory file, and belongs to this host for as long as the host has any lock on it. */
  readonly isSharedMemory?: boolean;
}

/** A lock that a program waits for. */
export interface AwaitedLock extends Pick<LockRequest, 'family' | 'start' | 'end'> {
  readonly ino: InodeNumber;
}

/** A look at the locks of a file. */
export type LockView =
  /**
   * The first lock in the way. `confirmed`: who holds one is asked before, as a file may have been closed
   * there whose locks are still being given up.
   */
  | {
      readonly view: 'test-lock';
      readonly ino: InodeNumber;
      readonly lock: LockRequest;
      readonly confirmed?: boolean;
    }
  /**
   * Answered when the lock may be free, or after lockWaitMs. EDEADLK when the owners of the locks in the way
   * wait for this one, directly or through others.
   */
  | {
      readonly view: 'wait-for-lock';
      readonly ino: InodeNumber;
      readonly lock: LockRequest;
      /** Milliseconds that the caller has waited already: who has waited longest goes first. */
      readonly waitedMs: number;
    };
