/** Keys as text, one character per byte. The text serves as a map key and sorts like the bytes. */

/** Up to this many bytes, a loop builds a key's text faster than a call into Node.js. */
const SHORT_BYTES_MAX = 64;

/**
 * A key that caches its text, because one command looks some keys up dozens of times. It must not
 * be changed after its first use.
 */
export class RecordKey extends Uint8Array {
  #text: string | undefined;

  /** Slices and copies are plain byte arrays. */
  static readonly [Symbol.species] = Uint8Array;

  get text(): string {
    this.#text ??= textOf(this);
    return this.#text;
  }
}

/** The text of a key. */
export function keyText(key: Uint8Array): string {
  return key instanceof RecordKey ? key.text : textOf(key);
}

function textOf(key: Uint8Array): string {
  if (key.length > SHORT_BYTES_MAX)
    return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1');
  const codes: number[] = [];
  for (let at = 0; at < key.length; at++) codes.push(key[at] as number);
  return String.fromCharCode(...codes);
}

/** The inverse of {@link keyText}. */
export function keyFromText(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}
