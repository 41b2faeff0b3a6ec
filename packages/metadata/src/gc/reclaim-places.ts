/**
 * Remembers how far ranges of garbage have been deleted. Otherwise each scan would start at the
 * beginning and step over everything that is already deleted.
 */
import { keyFromText, keyText } from '../format/key-text.ts';
import type { KeyRange } from '../format/keys.ts';

/** The most ranges that are remembered. Beyond that, all scans restart. */
const RANGES_MAX = 1024;

/**
 * Cursors into ranges of garbage. A wrong cursor only costs time: a range is scanned once more in
 * full before it counts as done.
 */
export class ReclaimPlaces {
  readonly #places = new Map<string, string>();
  #turn = 0;

  /** Rotates `kinds` by one more at each call, so that each kind of garbage comes first in turn. */
  inTurn<Kind>(kinds: readonly Kind[]): Kind[] {
    const first = this.#turn++ % kinds.length;
    return [...kinds.slice(first), ...kinds.slice(0, first)];
  }

  /** The next `count` keys of garbage in a range, or fewer if that is all. `count` is at least 1. `garbageIn` finds them, in order. */
  async next(
    range: KeyRange,
    count: number,
    garbageIn: (part: KeyRange) => AsyncIterable<readonly [Uint8Array, unknown]>,
  ): Promise<Uint8Array[]> {
    const name = keyText(range.from) + keyText(range.to);
    const place = this.#places.get(name);
    this.#places.delete(name);
    const from = place === undefined ? range.from : keyFromText(place);
    const keys: Uint8Array[] = [];
    for await (const [key] of garbageIn({ from, to: range.to })) if (keys.push(key) >= count) break;
    if (keys.length < count) return place === undefined ? keys : this.next(range, count, garbageIn);
    if (this.#places.size >= RANGES_MAX) this.#places.clear();
    // Remember the first key, not the last, because this plan may never be applied.
    this.#places.set(name, keyText(keys[0] as Uint8Array));
    return keys;
  }
}
