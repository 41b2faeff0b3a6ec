/** Drops the pages of writes through the page cache that have failed. */
import { type NodeReference, nodeKey } from '@holdfast/protocol';
import type { ByteSpan } from './write-order.ts';

type Drop = (node: NodeReference, range: ByteSpan) => Promise<void>;

/**
 * One drop at a time. It holds a thread while a page is locked, and a program that tries again locks that page again at once.
 * So a few such programs would take all threads, which the drops of other volumes need too.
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
