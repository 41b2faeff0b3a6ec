/** Keeps the pages of a shared memory file that could not be written back. */
import type { PlacedBytes } from '@holdfast/protocol';
import { PAGE_BYTES } from './twins.ts';
import type { ByteSpan } from './write-order.ts';

/**
 * The kernel takes such a page for clean, and after the next drop the mapping would go back to what the file has. SQLite would
 * then forget its last commit. Only one host at a time uses the file, and its content means nothing after the last close, so the
 * pages can live here instead.
 */
export class RefusedPages {
  readonly #pages = new Map<number, Uint8Array>();

  get pages(): PlacedBytes[] {
    return [...this.#pages].map(([offset, bytes]) => ({ offset, bytes }));
  }

  /** Keeps pages. The caller must not change the bytes afterwards. */
  keep({ offset, bytes }: PlacedBytes): void {
    for (let at = 0; at < bytes.length; at += PAGE_BYTES)
      this.#pages.set(offset + at, bytes.subarray(at, at + PAGE_BYTES));
  }

  /** Forgets the pages that touch a range. Returns whether there were any. */
  forget({ start, end }: ByteSpan): boolean {
    const before = this.#pages.size;
    for (const at of this.#pages.keys())
      if (at < end && start < at + PAGE_BYTES) this.#pages.delete(at);
    return this.#pages.size < before;
  }

  /** Lays the kept pages over what the file has from `offset` on. */
  over(offset: number, data: readonly Uint8Array[]): readonly Uint8Array[] {
    const bytes = Buffer.concat(data);
    for (let at = 0; at < bytes.length; at += PAGE_BYTES)
      bytes.set(this.#pages.get(offset + at)?.subarray(0, bytes.length - at) ?? [], at);
    return [bytes];
  }
}
