/** Copies bytes out of a larger buffer where keeping that buffer would waste memory. */

/** Part of a buffer that may lie idle before it is worth a copy. */
const IDLE_SHARE = 1 / 8;

/**
 * The same bytes in a buffer that holds little else. What arrives from the network, is decoded or
 * encoded is a view, and keeps all of a buffer in memory that may be thousands of times as large: so
 * whatever is kept beyond its request goes through here, and its length is what it takes.
 */
export function ownBytes(bytes: Uint8Array): Uint8Array {
  const idle = bytes.buffer.byteLength - bytes.byteLength;
  return idle <= bytes.byteLength * IDLE_SHARE ? bytes : new Uint8Array(bytes);
}
