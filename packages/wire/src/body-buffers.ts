/** Memory for chunks on their way to a disk or from it, used again and again. */

/** Bytes of a buffer: the largest write that the kernel hands over at once. */
const BUFFER_BYTES = 2 ** 20;
/** Smaller chunks have memory of their own. */
const SHARED_BYTES_MIN = BUFFER_BYTES / 2;
/** Buffers that are kept for the next chunks: as many as may be dirty. */
const KEPT_MAX = 32;
/** Milliseconds after the last chunk until the buffers are freed. */
const KEPT_MS = 10_000;

/**
 * Buffers for large bodies. With new memory for each chunk, V8 went through the whole heap after
 * every 8 MiB: a quarter of the processor time of large writes.
 */
export class BodyBuffers {
  #free: ArrayBuffer[] = [];
  #trim: NodeJS.Timeout | undefined;

  /** Memory for so many bytes, with whatever was in it before. */
  take(bytes: number): Buffer {
    if (bytes < SHARED_BYTES_MIN || bytes > BUFFER_BYTES) return Buffer.allocUnsafeSlow(bytes);
    return Buffer.from(this.#free.pop() ?? new ArrayBuffer(BUFFER_BYTES), 0, bytes);
  }

  /** Bytes that stay as they are until {@link release}, whatever becomes of the original. */
  copyOf(bytes: Uint8Array): Uint8Array {
    if (bytes.length < SHARED_BYTES_MIN) return Buffer.from(bytes);
    const copy = this.take(bytes.length);
    copy.set(bytes);
    return copy;
  }

  /** Cuts taken memory to its first bytes. A few are copied, and the buffer is released: do not use `taken` again. */
  shortened(taken: Uint8Array, length: number): Uint8Array {
    if (length >= SHARED_BYTES_MIN) return taken.subarray(0, length);
    const copy = Buffer.from(taken.subarray(0, length));
    this.release(taken);
    return copy;
  }

  /** Takes memory back. Nobody may read it any more. */
  release(bytes: Uint8Array): void {
    if (!isBodyBuffer(bytes)) return;
    if (this.#free.length < KEPT_MAX) this.#free.push(bytes.buffer);
    this.#trim ??= setTimeout(() => {
      this.#free = [];
    }, KEPT_MS).unref();
    this.#trim.refresh();
  }
}

/** Whether {@link BodyBuffers.release} would use this memory again. */
export function isBodyBuffer(bytes: Uint8Array): bytes is Uint8Array<ArrayBuffer> {
  return bytes.buffer.byteLength === BUFFER_BYTES && bytes.buffer instanceof ArrayBuffer;
}

/** For all that this thread gets from peers and from their disks. */
export const RECEIVED_BODIES = new BodyBuffers();
