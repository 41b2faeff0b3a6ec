/**
 * The two sums of RAID 6 (Anvin, "The mathematics of RAID-6", sections 2 and 4): P is the XOR of the data parts, and Q the sum of
 * 2^i times part i in GF(256) with the polynomial 0x11d. Bytes that a part lacks at its end count as zeros. Pure.
 */

/** Powers of 2 in the field. They repeat after 255. */
const POWERS = new Uint8Array(255);
for (let exponent = 0, power = 1; exponent < 255; exponent++) {
  POWERS[exponent] = power;
  power = (power << 1) ^ (power & 0x80 ? 0x11d : 0);
}
const LOGARITHMS = new Uint8Array(256);
for (const [exponent, power] of POWERS.entries()) LOGARITHMS[power] = exponent;

/** Undefined stands for a part that is lost. */
type Parts = readonly (Uint8Array | undefined)[];

/** A view where that is possible, or else a copy that is filled up with zeros. */
function wordsOf(bytes: Uint8Array, length: number): Int32Array {
  if (bytes.length === length && bytes.byteOffset % 4 === 0)
    return new Int32Array(bytes.buffer, bytes.byteOffset, length / 4);
  const padded = new Uint8Array(length);
  padded.set(bytes);
  return new Int32Array(padded.buffer);
}

function add(sum: Uint8Array, part: Uint8Array): void {
  const [to, from] = [wordsOf(sum, sum.length), wordsOf(part, sum.length)];
  for (let at = 0; at < to.length; at++) to[at]! ^= from[at]!;
}

/** Four bytes at a time. */
function double(sum: Uint8Array): void {
  const words = wordsOf(sum, sum.length);
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!;
    words[at] = ((word & 0x7f7f7f7f) << 1) ^ Math.imul((word >>> 7) & 0x01010101, 0x1d);
  }
}

/** Divides each byte by 2^exponent. */
function divide(bytes: Uint8Array, exponent: number): void {
  const quotients = LOGARITHMS.map((logarithm, byte) =>
    byte === 0 ? 0 : POWERS[(logarithm + 255 - exponent) % 255]!,
  );
  for (let at = 0; at < bytes.length; at++) bytes[at] = quotients[bytes[at]!]!;
}

/** P (`which` 0) or Q (1) of the data parts that are there. `length`: bytes, a multiple of 4. */
export function sumOfParts(which: number, data: Parts, length: number): Uint8Array {
  const sum = new Uint8Array(length);
  // Horner's rule.
  for (const [step, part] of data.toReversed().entries()) {
    if (which === 1 && step > 0) double(sum);
    if (part !== undefined) add(sum, part);
  }
  return sum;
}

/** All data parts. Those that were lost have `length` bytes. Throws RangeError if more are lost than sums are there. */
export function recoverParts(data: Parts, [p, q]: Parts, length: number): Uint8Array[] {
  const [x, y, ...more] = [...data.keys()].filter((index) => data[index] === undefined);
  /** What the lost parts have added to a sum. */
  const restOf = (which: number, sum: Uint8Array | undefined): Uint8Array => {
    if (sum === undefined || more.length > 0) throw new RangeError('too many parts are lost');
    const rest = sumOfParts(which, data, length);
    add(rest, sum);
    return rest;
  };
  if (x === undefined) return data as Uint8Array[];
  if (y === undefined && p !== undefined) return data.with(x, restOf(0, p)) as Uint8Array[];
  const last = restOf(1, q);
  divide(last, x);
  if (y === undefined) return data.with(x, last) as Uint8Array[];
  // With both = Dx + Dy, and last = Dx + 2^(y-x) Dy.
  const both = restOf(0, p);
  add(last, both);
  divide(last, LOGARITHMS[POWERS[y - x]! ^ 1]!);
  add(both, last);
  return data.with(x, both).with(y, last) as Uint8Array[];
}
