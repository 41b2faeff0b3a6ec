/** Tracks which lock requests may end a write lock. */
import type { LockRequest } from '@holdfast/protocol';

/** Locks that are remembered for one handle. With more, the whole file counts as locked until the handle is closed. */
export const WRITE_LOCKS_MAX = 32;

/** The write locks that this host's programs may hold on one inode. In doubt, a lock is assumed. */
export class WriteLocks {
  /** By the handle through which they were taken. */
  readonly #handles = new Map<number, readonly LockRequest[] | 'any'>();

  /** Records a lock request that has succeeded. */
  changed(handle: number, lock: LockRequest): void {
    const before = this.#handles.get(handle) ?? [];
    if (before === 'any') return;
    const locks = before.filter((old) => !(touches(lock, old) && covers(lock, old)));
    if (lock.type === 'write') locks.push(lock);
    if (locks.length === 0) this.#handles.delete(handle);
    else this.#handles.set(handle, locks.length > WRITE_LOCKS_MAX ? 'any' : locks);
  }

  /** Records a handle that was opened under an earlier daemon, and so may hold any lock. */
  inherited(handle: number): void {
    this.#handles.set(handle, 'any');
  }

  /** Whether a request may release a write lock, or downgrade it to a read lock. */
  mayEnd(lock: LockRequest): boolean {
    if (lock.type === 'write') return false;
    return this.#handles
      .values()
      .some((locks) => locks === 'any' || locks.some((old) => touches(lock, old)));
  }

  closed(handle: number): void {
    this.#handles.delete(handle);
  }
}

function touches(a: LockRequest, b: LockRequest): boolean {
  return a.family === b.family && a.owner === b.owner && a.start < b.end && b.start < a.end;
}

function covers(a: LockRequest, b: LockRequest): boolean {
  return a.start <= b.start && a.end >= b.end;
}
