/** Keys as text, one character a byte: it names them in maps, and sorts as the bytes do. */

/** Bytes up to which a key's text is made faster here than by a call into Node.js. */
const SHORT_BYTES_MAX = 64;

/** A key that remembers its text: one command looks some keys up dozens of times. It must not change once it is used. */
export class RecordKey extends Uint8Array {
  #text: string | undefined;

  /** Parts and copies are plain bytes. */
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

/** The key again. */
export function keyFromText(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}
