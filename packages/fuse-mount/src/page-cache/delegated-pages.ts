/** Knows what pages held that the kernel got under a delegation, without a copy of them. */
import {
  type FreezeBytes,
  type FrozenBytes,
  HoldfastError,
  type NodeReference,
  nodeKey,
  type ReadFrozen,
  type VolumeNumber,
} from '@holdfast/protocol';
import { forEachOf, Semaphore } from '@holdfast/waiting';
import type { PageRecord } from './page-journal.ts';

/** Bytes of a file that are remembered, and frozen, as one. */
const PART_BYTES = 2 ** 20;
/** Parts that are being frozen at a time, of all files together. Another host waits for all of them. */
export const FREEZING_MAX = 32;

/** Reads a file as it is now. */
export type ReadNow = (offset: number, length: number) => Promise<readonly Uint8Array[]>;

type FrozenParts = ReadonlyMap<number, FrozenBytes>;

/**
 * While the delegation lasts, such a page held what the file has now. But a recall cannot always wait until all pages are written
 * back: two hosts may be waiting for each other's recall. Then the parts of the file that the kernel has are *frozen*:
 * it is noted where their bytes lie, so they can still be read when others have changed the file.
 */
export class DelegatedPages {
  readonly #files = new Map<
    string,
    { readonly node: NodeReference; readonly parts: Set<number> }
  >();
  readonly #frozen = new Map<string, Promise<FrozenParts>>();
  /** Those of `#frozen` that have resolved. */
  readonly #frozenParts = new Map<string, FrozenParts>();
  readonly #freezing = new Semaphore(FREEZING_MAX);
  readonly #readFrozen: ReadFrozen;

  constructor(readFrozen: ReadFrozen) {
    this.#readFrozen = readFrozen;
  }

  /** The kernel gets pages of a file, and may write these bytes of them back. Returns whether they lie in a new part. */
  add(node: NodeReference, offset = 0, length = 0): boolean {
    const file = this.#files.get(nodeKey(node)) ?? { node, parts: new Set() };
    this.#files.set(nodeKey(node), file);
    const before = file.parts.size;
    for (const part of partsOf(offset, length)) file.parts.add(part);
    return file.parts.size > before;
  }

  /** An earlier daemon has frozen a file. */
  wasFrozen(node: NodeReference, parts: FrozenParts): void {
    this.#frozen.set(nodeKey(node), Promise.resolve(parts));
    this.#frozenParts.set(nodeKey(node), parts);
  }

  /** What is known of a file, for the journal. */
  recordsOf(node: NodeReference): PageRecord[] {
    const parts = this.#frozenParts.get(nodeKey(node));
    if (parts !== undefined) return [{ what: 'frozen', parts }];
    return [...(this.#files.get(nodeKey(node))?.parts ?? [])].map((part) => {
      return { what: 'delegated', offset: part * PART_BYTES, length: PART_BYTES };
    });
  }

  /** The files of a volume of which the kernel may have such pages. */
  filesOf(volume: VolumeNumber): NodeReference[] {
    return [...this.#files.values()].flatMap(({ node }) => (node.volume === volume ? [node] : []));
  }

  isFrozen(node: NodeReference): boolean {
    return this.#frozen.has(nodeKey(node));
  }

  /** Freezes a file, unless it is frozen. Throws outages: then it is not frozen, and the delegation must be kept. */
  async freeze(node: NodeReference, freeze: FreezeBytes): Promise<void> {
    const key = nodeKey(node);
    const frozen = this.#frozen.get(key) ?? this.#freezeParts(node, freeze);
    this.#frozen.set(key, frozen);
    try {
      const parts = await frozen;
      if (this.#frozen.get(key) === frozen) this.#frozenParts.set(key, parts);
    } catch (error) {
      if (this.#frozen.get(key) === frozen) this.#frozen.delete(key);
      // A refusal means that the file is gone. But ENOSPC is about changes that had to be sent before the look.
      const isRefusal = error instanceof HoldfastError && error.kind === 'refusal';
      if (!isRefusal || error.code === 'ENOSPC') throw error;
    }
  }

  async #freezeParts(node: NodeReference, freeze: FreezeBytes): Promise<Map<number, FrozenBytes>> {
    const frozen = new Map<number, FrozenBytes>();
    const freezePart = async (part: number): Promise<void> => {
      const ask = (): Promise<FrozenBytes> => freeze(node, part * PART_BYTES, PART_BYTES);
      frozen.set(part, await this.#freezing.run(ask));
    };
    const parts = [...(this.#files.get(nodeKey(node))?.parts ?? [])];
    await forEachOf(parts, FREEZING_MAX, freezePart, () => false);
    return frozen;
  }

  /** What pages held when the kernel got them; zeros behind the end of the file. */
  async originals(
    node: NodeReference,
    offset: number,
    length: number,
    readNow: ReadNow,
  ): Promise<Buffer> {
    const frozen = await this.#frozen.get(nodeKey(node))?.catch(() => undefined);
    const bytes = Buffer.alloc(length);
    for (const part of partsOf(offset, length)) {
      const from = Math.max(offset, part * PART_BYTES);
      const to = Math.min(offset + length, (part + 1) * PART_BYTES);
      const then = frozen?.get(part);
      const pieces = await (then
        ? this.#readFrozen(then, from, to - from)
        : readNow(from, to - from));
      bytes.set(Buffer.concat(pieces), from - offset);
    }
    const mayBeNewer = frozen === undefined && this.isFrozen(node);
    return mayBeNewer ? this.originals(node, offset, length, readNow) : bytes;
  }

  /** Has all pages dropped. A file that was frozen before is not frozen after. */
  async dropAll(node: NodeReference, drop: () => Promise<void>): Promise<void> {
    const frozen = this.#frozen.get(nodeKey(node));
    await drop();
    if (frozen !== undefined && frozen === this.#frozen.get(nodeKey(node))) this.forget(node);
  }

  /** The kernel has none of these pages any more. */
  forget(node: NodeReference): void {
    this.#files.delete(nodeKey(node));
    this.#frozen.delete(nodeKey(node));
    this.#frozenParts.delete(nodeKey(node));
  }
}

function* partsOf(offset: number, length: number): Generator<number> {
  for (let part = Math.floor(offset / PART_BYTES); part * PART_BYTES < offset + length; part++)
    yield part;
}
