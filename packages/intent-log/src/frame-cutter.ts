/** Cuts the bytes of a socket into frames. */
import { FRAME_BYTES_MAX, FRAME_HEAD_BYTES, frameBytesAt } from './frame.ts';

/** Bytes that each socket keeps for a frame that arrives in parts. TLS hands over 16 KiB at a time. */
const KEPT_BYTES = 64 * 1024;

/** A frame that arrives whole is not copied. */
export class FrameCutter {
  readonly #take: (frame: Buffer) => void;
  #partial = Buffer.allocUnsafeSlow(KEPT_BYTES);
  #filled = 0;

  /** `take` must not keep the bytes. */
  constructor(take: (frame: Buffer) => void) {
    this.#take = take;
  }

  /** Takes what has arrived, whose memory is free again afterwards. False at a frame that is too long: the stream is then useless. */
  push(bytes: Buffer): boolean {
    for (let at = 0; at < bytes.length;) {
      const hasHead = this.#filled === 0 && at + FRAME_HEAD_BYTES <= bytes.length;
      const end = hasHead ? at + frameBytesAt(bytes, at) : Number.POSITIVE_INFINITY;
      if (end <= bytes.length) {
        this.#take(bytes.subarray(at, end));
        at = end;
        continue;
      }
      if (this.#wanted > FRAME_BYTES_MAX) return false;
      at += this.#gather(bytes.subarray(at));
    }
    return true;
  }

  get #wanted(): number {
    return this.#filled < FRAME_HEAD_BYTES ? FRAME_HEAD_BYTES : frameBytesAt(this.#partial, 0);
  }

  /** Copies up to the end of the head or the frame. Returns how many bytes that were. */
  #gather(bytes: Buffer): number {
    const wanted = this.#wanted;
    if (wanted > this.#partial.length)
      this.#partial = Buffer.concat([this.#partial.subarray(0, this.#filled)], wanted);
    const copied = bytes.copy(this.#partial, this.#filled, 0, wanted - this.#filled);
    this.#filled += copied;
    if (this.#filled < this.#wanted) return copied;
    this.#take(this.#partial.subarray(0, this.#filled));
    this.#filled = 0;
    if (this.#partial.length > KEPT_BYTES) this.#partial = Buffer.allocUnsafeSlow(KEPT_BYTES);
    return copied;
  }
}
