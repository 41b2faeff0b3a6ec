/** Remembers how far ranges of garbage have been deleted. A scan from their beginning would pass over all that is gone, each time. */
import { keyFromText, keyText } from '../format/key-text.ts';
import type { KeyRange } from '../format/keys.ts';

/** Ranges that are remembered. With more, all begin anew. */
const RANGES_MAX = 1024;

/** A wrong place only costs time: before a range counts as done, all of it is scanned once more. */
export class ReclaimPlaces {
  readonly #places = new Map<string, string>();
  #turn = 0;

  /** The same kinds of garbage, with the next one first at each call. */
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
    // The first one, since this plan may never be carried out.
    this.#places.set(name, keyText(keys[0] as Uint8Array));
    return keys;
  }
}
