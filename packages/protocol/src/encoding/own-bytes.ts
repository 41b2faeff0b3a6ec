/** Copies bytes out of a larger buffer where keeping that buffer would waste memory. */

/** The unused part of a buffer, relative to the view's length, above which a copy pays off. */
const IDLE_SHARE = 1 / 8;

/**
 * Returns the same bytes in a buffer that holds little else. Received, decoded and encoded bytes
 * are views, which can pin a buffer thousands of times their size. Pass anything that outlives its
 * request through here, so that its length reflects the memory that it uses.
 */
export function ownBytes(bytes: Uint8Array): Uint8Array {
  const idle = bytes.buffer.byteLength - bytes.byteLength;
  return idle <= bytes.byteLength * IDLE_SHARE ? bytes : new Uint8Array(bytes);
}
