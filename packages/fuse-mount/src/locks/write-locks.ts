/** Knows which lock requests may end a lock for writing. */
import { type LockRequest, type NodeReference, nodeKey } from '@holdfast/protocol';

/** Locks that are remembered for one open file. With more, it counts as locked all over until it is closed. */
export const WRITE_LOCKS_MAX = 32;

/** The locks for writing that this host's programs may have. In doubt they have one. */
export class WriteLocks {
  /** By file, and by the handle through which they were taken. */
  readonly #files = new Map<string, Map<number, readonly LockRequest[] | 'any'>>();

  /** A request has succeeded. */
  changed(node: NodeReference, handle: number, lock: LockRequest): void {
    const before = this.#files.get(nodeKey(node))?.get(handle) ?? [];
    if (before === 'any') return;
    const locks = before.filter((old) => !(touches(lock, old) && covers(lock, old)));
    if (lock.type === 'write') locks.push(lock);
    if (locks.length === 0) this.closed(node, handle);
    else this.#set(node, handle, locks.length > WRITE_LOCKS_MAX ? 'any' : locks);
  }

  /** A file that is open since an earlier daemon. */
  inherited(node: NodeReference, handle: number): void {
    this.#set(node, handle, 'any');
  }

  /** Whether a request may give up a lock for writing, or turn it into one for reading. */
  mayEnd(node: NodeReference, lock: LockRequest): boolean {
    const handles = this.#files.get(nodeKey(node));
    if (lock.type === 'write' || handles === undefined) return false;
    return handles
      .values()
      .some((locks) => locks === 'any' || locks.some((old) => touches(lock, old)));
  }

  closed(node: NodeReference, handle: number): void {
    if (this.#files.size === 0) return;
    const handles = this.#files.get(nodeKey(node));
    if (handles?.delete(handle) === true && handles.size === 0) this.#files.delete(nodeKey(node));
  }

  #set(node: NodeReference, handle: number, locks: readonly LockRequest[] | 'any'): void {
    const handles = this.#files.get(nodeKey(node)) ?? new Map<number, typeof locks>();
    this.#files.set(nodeKey(node), handles.set(handle, locks));
  }
}

function touches(a: LockRequest, b: LockRequest): boolean {
  return a.family === b.family && a.owner === b.owner && a.start < b.end && b.start < a.end;
}

function covers(a: LockRequest, b: LockRequest): boolean {
  return a.start <= b.start && a.end >= b.end;
}
