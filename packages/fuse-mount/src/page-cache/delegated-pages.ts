/** Knows the original content of pages that the kernel got under a delegation, without keeping a copy. */
import { type FrozenBytes, HoldfastError, type ReadFrozen } from '@holdfast/protocol';
import { forEachOf } from '@holdfast/runtime';
import { PageChecksums } from './page-checksums.ts';
import type { PageRecord } from './page-journal.ts';

/** Bytes of a file that are tracked, and frozen, as one part. */
const PART_BYTES = 2 ** 20;
/** Parts that are frozen concurrently, over all files. Another host waits for all of them. */
export const FREEZING_MAX = 32;

/** Reads the current content of a file. */
export type ReadNow = (offset: number, length: number) => Promise<readonly Uint8Array[]>;

type FreezePart = (offset: number, length: number) => Promise<FrozenBytes>;
type FrozenParts = ReadonlyMap<number, FrozenBytes>;

/**
 * The delegated pages of one file. While the delegation lasts, their original content is what the file has now. But a recall cannot
 * always wait until all pages are written back: two hosts may be waiting for each other's recall. Then the parts of the file that the
 * kernel has are *frozen*: their extents are recorded, so that they can still be read after other hosts have changed the file.
 */
export class DelegatedPages {
  #checksums: PageChecksums | undefined;
  /** The delegation may have been revoked unnoticed, so the file may no longer have what these pages held. */
  isLapsed = false;
  /** Numbers of the parts that the kernel may write back. Undefined while it has no delegated pages at all. */
  #parts: Set<number> | undefined;
  #frozen: Promise<FrozenParts> | undefined;
  /** The value of `#frozen`, once it has resolved. */
  #frozenParts: FrozenParts | undefined;

  /** Whether the kernel may have delegated pages of the file. */
  get mayExist(): boolean {
    return this.#parts !== undefined;
  }

  get checksums(): PageChecksums {
    this.#checksums ??= new PageChecksums();
    return this.#checksums;
  }

  get isFrozen(): boolean {
    return this.#frozen !== undefined;
  }

  /** The current state, as records for the journal. */
  get records(): PageRecord[] {
    if (this.#frozenParts !== undefined) return [{ what: 'frozen', parts: this.#frozenParts }];
    const parts = [...(this.#parts ?? [])].map((part): PageRecord => {
      return { what: 'delegated', offset: part * PART_BYTES, length: PART_BYTES };
    });
    const runs = this.#checksums?.runs ?? [];
    return [...parts, ...runs.map((run): PageRecord => ({ what: 'checksums', ...run }))];
  }

  /** Records that the kernel gets pages, and may write this range of them back. Returns whether the range touches a new part. */
  add(offset = 0, length = 0): boolean {
    this.#parts ??= new Set();
    const before = this.#parts.size;
    for (const part of partsOf(offset, length)) this.#parts.add(part);
    return this.#parts.size > before;
  }

  /** Restores the parts that an earlier daemon has frozen. */
  wasFrozen(parts: FrozenParts): void {
    this.#frozen = Promise.resolve(parts);
    this.#frozenParts = parts;
  }

  /** Freezes the file, unless it is frozen already. Throws outages: then it is not frozen, and the delegation must be kept. */
  async freeze(freezePart: FreezePart): Promise<void> {
    const frozen = this.#frozen ?? this.#freezeParts(freezePart);
    this.#frozen = frozen;
    try {
      const parts = await frozen;
      if (this.#frozen === frozen) this.#frozenParts = parts;
    } catch (error) {
      if (this.#frozen === frozen) this.#frozen = undefined;
      // A refusal means that the file is gone, except for ENOSPC, which is about changes that had to be flushed before the query.
      const isRefusal = error instanceof HoldfastError && error.kind === 'refusal';
      if (!isRefusal || error.code === 'ENOSPC') throw error;
    }
  }

  async #freezeParts(freezePart: FreezePart): Promise<FrozenParts> {
    const frozen = new Map<number, FrozenBytes>();
    const freezeOne = async (part: number): Promise<void> => {
      frozen.set(part, await freezePart(part * PART_BYTES, PART_BYTES));
    };
    await forEachOf([...(this.#parts ?? [])], FREEZING_MAX, freezeOne, () => false);
    return frozen;
  }

  /** What the pages held when the kernel got them, with zeros past the end of the file. */
  async originals(
    offset: number,
    length: number,
    readNow: ReadNow,
    readFrozen: ReadFrozen,
  ): Promise<Buffer> {
    const frozen = await this.#frozen?.catch(() => undefined);
    const bytes = Buffer.alloc(length);
    for (const part of partsOf(offset, length)) {
      const from = Math.max(offset, part * PART_BYTES);
      const to = Math.min(offset + length, (part + 1) * PART_BYTES);
      const then = frozen?.get(part);
      const pieces = await (then ? readFrozen(then, from, to - from) : readNow(from, to - from));
      bytes.set(Buffer.concat(pieces), from - offset);
    }
    const mayBeNewer = frozen === undefined && this.isFrozen;
    return mayBeNewer ? this.originals(offset, length, readNow, readFrozen) : bytes;
  }

  /** Runs `drop`, which drops all pages. If the file was frozen before the drop began, it is no longer frozen afterwards. */
  async dropAll(drop: () => Promise<void>): Promise<void> {
    const frozen = this.#frozen;
    await drop();
    this.isLapsed = false;
    if (frozen === undefined || frozen !== this.#frozen) return;
    this.#parts = undefined;
    this.#checksums = undefined;
    this.#frozen = undefined;
    this.#frozenParts = undefined;
  }
}

function* partsOf(offset: number, length: number): Generator<number> {
  for (let part = Math.floor(offset / PART_BYTES); part * PART_BYTES < offset + length; part++)
    yield part;
}
