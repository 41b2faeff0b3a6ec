/** Keeps twins: copies of pages as the kernel got them, so that only changed bytes are written back. */
import type { PlacedBytes } from '@holdfast/protocol';

/** The smallest page of any processor; others are multiples of it. */
export const PAGE_BYTES = 4096;
/** Unchanged bytes between two changed ones that count as stored with them: a program stores whole values. */
const GAP_BYTES = 16;

interface Original {
  bytes: Uint8Array;
  readonly round: number;
}

/** Whether the unchanged bytes between two positions of a write-back may be written with their neighbours. */
type MayJoin = (start: number, end: number) => boolean;

interface Change {
  start: number;
  end: number;
}

/**
 * The twins of one mapped file. The kernel writes back whole pages, and another host may have written to the same pages since
 * they were read. Only bytes that differ from the twin were stored on this host, and only those may be written.
 */
export class PageTwins {
  readonly #pages = new Map<number, Original>();
  #round = 0;

  /** Bytes that are kept. */
  get bytes(): number {
    return this.#pages.size * PAGE_BYTES;
  }

  get pages(): PlacedBytes[] {
    return [...this.#pages].map(([offset, { bytes }]) => ({ offset, bytes }));
  }

  /** Keeps what the kernel is about to get. The caller must not change the bytes afterwards. */
  keep({ offset, bytes }: PlacedBytes): void {
    // A page at the end of file has no bytes yet, and others may give it some.
    for (let at = 0; at === 0 || at < bytes.length; at += PAGE_BYTES) {
      const page = { bytes: bytes.subarray(at, at + PAGE_BYTES), round: this.#round };
      this.#pages.set(offset + at, page);
    }
  }

  /** Forgets the twins of pages that the kernel gets again under a delegation. Returns whether there were any. */
  forget(offset: number, length: number): boolean {
    const before = this.#pages.size;
    for (let at = offset; at === offset || at < offset + length; at += PAGE_BYTES)
      this.#pages.delete(at);
    return this.#pages.size < before;
  }

  /** Runs `drop`, which drops all pages, and forgets their twins. Twins of pages that are read meanwhile stay. */
  async dropAll(drop: () => Promise<void>): Promise<void> {
    this.#round += 1;
    const round = this.#round;
    await drop();
    for (const [at, page] of this.#pages) if (page.round < round) this.#pages.delete(at);
  }

  /** How many of these pages have a twin. */
  covers({ offset, bytes }: PlacedBytes): 'all' | 'some' | 'none' {
    let kept = 0;
    for (let at = 0; at < bytes.length; at += PAGE_BYTES) if (this.#pages.has(offset + at)) kept++;
    if (kept === 0) return 'none';
    return kept * PAGE_BYTES >= bytes.length ? 'all' : 'some';
  }

  /** Finds the stored bytes in pages that are written back. `others` starts at the same offset, and stands in for missing twins. */
  stored(
    { offset, bytes }: PlacedBytes,
    others?: Uint8Array,
    mayJoin: MayJoin = () => true,
  ): readonly PlacedBytes[] {
    return this.#changes({ offset, bytes }, others, mayJoin).map(({ start, end }) => {
      return { offset: offset + start, bytes: bytes.subarray(start, end) };
    });
  }

  /** Updates the twins after a write-back, because the kernel may keep the pages. */
  writtenBack({ offset, bytes }: PlacedBytes): void {
    for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
      const page = this.#pages.get(offset + at);
      if (page !== undefined) page.bytes = bytes.subarray(at, at + PAGE_BYTES);
    }
  }

  /** The content of pages after a write through them, where it is known: pages that the write fills, and pages that have a twin. */
  after({ offset, bytes }: PlacedBytes): PlacedBytes[] {
    const pages: PlacedBytes[] = [];
    for (let at = offset - (offset % PAGE_BYTES); at < offset + bytes.length; at += PAGE_BYTES) {
      const part = bytes.subarray(Math.max(0, at - offset), at + PAGE_BYTES - offset);
      const before = this.#pages.get(at)?.bytes;
      if (before === undefined && part.length < PAGE_BYTES) continue;
      const page = new Uint8Array(PAGE_BYTES);
      page.set(before ?? []);
      page.set(part, Math.max(0, offset - at));
      pages.push({ offset: at, bytes: page });
    }
    return pages;
  }

  #changes(
    { offset, bytes }: PlacedBytes,
    others: Uint8Array | undefined,
    mayJoin: MayJoin,
  ): readonly Change[] {
    const changes: Change[] = [];
    const add = (start: number, end: number): void => {
      const last = changes.at(-1);
      const isNear = last !== undefined && start - last.end < GAP_BYTES;
      if (isNear && (last.end === start || mayJoin(last.end, start))) last.end = end;
      else changes.push({ start, end });
    };
    for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
      const page = bytes.subarray(at, at + PAGE_BYTES);
      addChanges(add, at, page, this.#pages.get(offset + at)?.bytes ?? others?.subarray(at));
    }
    return changes;
  }
}

/** Adds the ranges in which a page differs from its original, or the whole page when there is no original. */
function addChanges(
  add: (start: number, end: number) => void,
  at: number,
  page: Uint8Array,
  original: Uint8Array | undefined,
): void {
  if (original === undefined) {
    add(at, at + page.length);
    return;
  }
  if (Buffer.compare(page, original.subarray(0, page.length)) === 0) return;
  // The kernel had zeros past what was then the end of the file.
  for (let index = 0; index < page.length; index += 1) {
    if (page[index] !== (original[index] ?? 0)) add(at + index, at + index + 1);
  }
}
