/**
 * What a state holds, in few bytes: equal sets of records have equal digests, in whatever order they were
 * made. Replicas that applied the same entries can compare theirs, and a replica its own with its disk. It
 * sees what checksums cannot: records that are missing, or that came back.
 */
import { mixed } from '@holdfast/chunk-store';

/** Records, and two halves of 64 bits over their seals. */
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

  /** A record with that seal (sealed-value.ts) is there now. */
  added(seal: number): void {
    this.#count += 1;
    this.#toggle(seal);
  }

  /** It is there no more. */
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
