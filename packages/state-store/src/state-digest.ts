/**
 * A digest of a state: equal sets of records have equal digests, in whatever order they were
 * written. Replicas that applied the same entries can compare theirs, and a replica can check its
 * disk against its own. It detects what checksums cannot: records that are missing, or have
 * reappeared.
 */
import { mixed } from '@holdfast/chunk-store';

/** The number of records, and the two halves of a 64-bit hash of their seals. */
export type DigestValue = readonly [count: number, high: number, low: number];

/** The digest of a state that changes. */
export class StateDigest {
  #count = 0;
  #high = 0;
  #low = 0;

  constructor([count, high, low]: DigestValue = [0, 0, 0]) {
    this.#count = count;
    this.#high = high;
    this.#low = low;
  }

  get value(): DigestValue {
    return [this.#count, this.#high >>> 0, this.#low >>> 0];
  }

  /** Adds a record with this seal (sealed-value.ts). */
  added(seal: number): void {
    this.#count += 1;
    this.#toggle(seal);
  }

  /** Removes a record with this seal. */
  removed(seal: number): void {
    this.#count -= 1;
    this.#toggle(seal);
  }

  #toggle(seal: number): void {
    this.#high ^= mixed(seal ^ 0x9e3779b9);
    this.#low ^= mixed((seal + 0x85ebca6b) | 0);
  }
}

/** Whether two digests are of the same records. */
export function sameDigest(a: DigestValue, b: DigestValue): boolean {
  return a.every((part, index) => part === b[index]);
}
