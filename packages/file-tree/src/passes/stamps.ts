/** Stamps tell one state of an entry from all others, in 8 bytes. */
import { hash } from 'node:crypto';
import type { SourceEntry } from '../source.ts';

const STAMP_BYTES = BigUint64Array.BYTES_PER_ELEMENT;

/**
 * Changes with the entry's path, inode, attributes and st_ctime, which no program can set. It stays the same when the file
 * system is mounted again. Stamps are stored, so what goes into them is part of a format.
 */
export function stampOf(path: string, entry: SourceEntry): bigint {
  const { kind, inode, size, mtimeNs, ctimeNs, mode, uid, gid, links } = entry;
  const text = `${kind} ${inode} ${size} ${mtimeNs} ${ctimeNs} ${mode} ${uid} ${gid} ${links} ${path}`;
  return BigInt(`0x${hash('sha256', text).slice(0, 2 * STAMP_BYTES)}`);
}

/** Stamps, outside the heap. Add all before asking: the first question after an addition sorts them. */
export class StampList {
  #stamps = new BigUint64Array(1_024);
  #count = 0;
  #isSorted = true;

  get count(): number {
    return this.#count;
  }

  add(stamp: bigint): void {
    if (this.#count === this.#stamps.length) {
      const full = this.#stamps;
      this.#stamps = new BigUint64Array(2 * full.length);
      this.#stamps.set(full);
    }
    this.#stamps[this.#count++] = stamp;
    this.#isSorted = false;
  }

  has(stamp: bigint): boolean {
    if (!this.#isSorted) this.#stamps.subarray(0, this.#count).sort();
    this.#isSorted = true;
    for (let [low, high] = [0, this.#count]; low < high;) {
      const middle = (low + high) >>> 1;
      const found = this.#stamps[middle] ?? 0n;
      if (found === stamp) return true;
      if (found < stamp) low = middle + 1;
      else high = middle;
    }
    return false;
  }

  /** Each as a little-endian number. */
  toBytes(): Buffer {
    const bytes = Buffer.allocUnsafe(this.#count * STAMP_BYTES);
    for (let at = 0; at < this.#count; at++)
      bytes.writeBigUInt64LE(this.#stamps[at] ?? 0n, at * STAMP_BYTES);
    return bytes;
  }

  /** Reads what {@link toBytes} gave. Half a stamp at the end is ignored. */
  static fromBytes(bytes: Buffer): StampList {
    const list = new StampList();
    for (let at = 0; at + STAMP_BYTES <= bytes.length; at += STAMP_BYTES)
      list.add(bytes.readBigUInt64LE(at));
    return list;
  }
}
