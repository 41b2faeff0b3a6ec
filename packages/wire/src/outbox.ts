/** Sends frames: small ones first, large ones in pieces. */

import type { Socket } from 'node:net';
import { bodyPassed } from '@holdfast/memory/v8-garbage-collection';
import { encodeHead, FRAME, FRAME_BYTES, type FrameType } from './frame.ts';
import { WIRE_LIMITS } from './limits.ts';

/** Bytes up to which copying a payload behind its head is cheaper than writing the two. */
const JOINED_BYTES_MAX = 48 * 1024;
/** Bytes of a buffer in which small frames are gathered. */
const GATHERED_BYTES_MAX = 64 * 1024;
/** Such buffers that no socket uses. With new memory for each message, V8 went through its whole heap every second. */
const SPARE_BUFFERS: Buffer[] = [];
const SPARE_BUFFERS_MAX = 16;

/** A body on its way: cut into segments, of which others' messages may pass in front. */
interface Sending {
  readonly id: number;
  readonly parts: readonly Uint8Array[];
  /** Of each segment, when they are known. */
  readonly checksums: readonly number[];
  part: number;
  offset: number;
  leftBytes: number;
  readonly done: () => void;
}

/** Writes frames to a socket: small messages at once, bodies a segment at a time. */
export class Outbox {
  readonly #socket: Socket;
  readonly #bodies: Sending[] = [];
  /** The small frames of this turn. */
  #gathered: Buffer | undefined;
  #gatheredBytes = 0;
  #isFlushDue = false;
  #isCorked = false;
  #isTurnOfOldest = false;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('drain', () => this.#pump());
  }

  /**
   * Sends a message; resolves when its body has been handed to the socket. The payload is copied. `checksums`: of each
   * segment of a body in one part, so that they need not be computed.
   */
  send(
    type: FrameType,
    id: number,
    payload: Uint8Array,
    parts: readonly Uint8Array[] = [],
    checksums: readonly number[] = [],
  ): Promise<void> {
    const bodyBytes = parts.reduce((sum, part) => sum + part.length, 0);
    const own = payload.length > JOINED_BYTES_MAX ? Buffer.from(payload) : payload;
    this.#write(encodeHead(type, id, own, { bodyBytes }), own);
    if (bodyBytes === 0) return Promise.resolve();
    for (const part of parts) bodyPassed(part);
    return new Promise((resolve) => {
      this.#bodies.push({
        id,
        parts: parts.filter((part) => part.length > 0),
        checksums,
        part: 0,
        offset: 0,
        leftBytes: bodyBytes,
        done: resolve,
      });
      this.#pump();
    });
  }

  /** Forgets a body that is not wanted any more; the receiver is told by a cancel frame. */
  drop(id: number): void {
    const index = this.#bodies.findIndex((body) => body.id === id);
    if (index >= 0) this.#bodies.splice(index, 1)[0]?.done();
  }

  /** Nothing more can be sent: whoever waits goes on. */
  close(): void {
    for (const body of this.#bodies.splice(0)) body.done();
  }

  #pump(): void {
    while (this.#bodies.length > 0 && this.#socket.writableLength < WIRE_LIMITS.unsentBytesMax) {
      const body = this.#next();
      if (!this.#segment(body)) continue;
      this.#bodies.splice(this.#bodies.indexOf(body), 1);
      body.done();
    }
  }

  /**
   * The oldest body and the shortest one take turns, so a small one passes large ones but cannot starve them. If all took
   * turns, all would arrive at the very end, and on a slow link all would miss their deadline.
   */
  #next(): Sending {
    this.#isTurnOfOldest = !this.#isTurnOfOldest;
    if (this.#isTurnOfOldest) return this.#bodies[0] as Sending;
    return this.#bodies.reduce((best, body) => (body.leftBytes < best.leftBytes ? body : best));
  }

  /** Writes one segment; true when it was the last. */
  #segment(body: Sending): boolean {
    const part = body.parts[body.part] as Uint8Array;
    const bytes = part.subarray(body.offset, body.offset + WIRE_LIMITS.segmentBytes);
    const crc = body.checksums[body.offset / WIRE_LIMITS.segmentBytes];
    this.#write(encodeHead(FRAME.segment, body.id, bytes, { crc }), bytes);
    body.offset += bytes.length;
    body.leftBytes -= bytes.length;
    if (body.offset < part.length) return false;
    body.part++;
    body.offset = 0;
    return body.part === body.parts.length;
  }

  /** One system call for all that is written in this turn. */
  #write(head: Buffer, payload: Uint8Array): void {
    if (this.#socket.destroyed) return;
    if (!this.#isFlushDue) process.nextTick(this.flush);
    this.#isFlushDue = true;
    const isSmall = payload.length <= JOINED_BYTES_MAX;
    const end = this.#gatheredBytes + FRAME_BYTES + payload.length;
    if (!isSmall || end > GATHERED_BYTES_MAX) {
      if (!this.#isCorked) this.#socket.cork();
      this.#isCorked = true;
      this.#writeGathered();
    }
    if (isSmall) this.#gather(head, payload);
    else {
      this.#socket.write(head);
      this.#socket.write(payload);
    }
  }

  #gather(head: Buffer, payload: Uint8Array): void {
    this.#gathered ??= SPARE_BUFFERS.pop() ?? Buffer.allocUnsafeSlow(GATHERED_BYTES_MAX);
    this.#gathered.set(head, this.#gatheredBytes);
    this.#gathered.set(payload, this.#gatheredBytes + FRAME_BYTES);
    this.#gatheredBytes += FRAME_BYTES + payload.length;
  }

  #writeGathered(): void {
    const buffer = this.#gathered;
    if (buffer === undefined) return;
    const frames = buffer.subarray(0, this.#gatheredBytes);
    this.#gathered = undefined;
    this.#gatheredBytes = 0;
    if (!this.#socket.writable) return;
    // On a socket that is backed up, each few bytes would keep a whole buffer.
    if (this.#socket.writableLength > 0) {
      this.#socket.write(Buffer.from(frames));
      spare(buffer);
    } else
      this.#socket.write(frames, (error) => {
        if (error == null) spare(buffer);
      });
  }

  /** Hands the socket what was written in this turn. Call it before ending the socket. */
  readonly flush = (): void => {
    this.#isFlushDue = false;
    this.#writeGathered();
    if (this.#isCorked) this.#socket.uncork();
    this.#isCorked = false;
  };
}

function spare(buffer: Buffer): void {
  if (SPARE_BUFFERS.length < SPARE_BUFFERS_MAX) SPARE_BUFFERS.push(buffer);
}
