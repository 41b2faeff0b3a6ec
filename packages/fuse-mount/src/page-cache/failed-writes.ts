/** Drops the pages that failed writes have left in the page cache. */
import { type NodeReference, nodeKey } from '@holdfast/protocol';
import type { ByteSpan } from './write-order.ts';

type Drop = (node: NodeReference, range: ByteSpan) => Promise<void>;

/**
 * Runs one drop at a time. A drop occupies a thread while a page is locked, and a program that retries its write locks the page
 * again at once. A few such programs would otherwise take all threads, which the drops of other volumes need too.
 */
export class FailedWrites {
  readonly #drop: Drop;
  /** Drops that have not begun, one for each file. */
  readonly #waiting = new Map<string, { readonly range: ByteSpan; readonly done: Promise<void> }>();
  #last: Promise<void> = Promise.resolve();

  /** `drop` must never reject. */
  constructor(drop: Drop) {
    this.#drop = drop;
  }

  /** Resolves when these pages are dropped. */
  drop(node: NodeReference, { start, end }: ByteSpan): Promise<void> {
    const key = nodeKey(node);
    const known = this.#waiting.get(key);
    const range = {
      start: Math.min(start, known?.range.start ?? start),
      end: Math.max(end, known?.range.end ?? end),
    };
    if (known === undefined) {
      this.#last = this.#last.then(() => {
        const all = this.#waiting.get(key)?.range ?? range;
        this.#waiting.delete(key);
        return this.#drop(node, all);
      });
    }
    const done = known?.done ?? this.#last;
    this.#waiting.set(key, { range, done });
    return done;
  }
}
