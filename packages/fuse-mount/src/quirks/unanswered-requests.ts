/**
 * Keeps unanswered requests for the next daemon: docs/decisions/0023-older-kernels.md.
 *
 * Kernels: before Linux 6.9, which cannot resend them.
 */
import { closeSync, constants, fstatSync, openSync, readSync, writeSync } from 'node:fs';
import { punchHole } from '@holdfast/linux/file-space';
import { mapShared } from '@holdfast/linux/memory';
import { REQUEST_BYTES_MAX, REQUEST_HEADER_BYTES, SILENT_OPCODES } from '../kernel/abi.ts';
import { decodeHeader } from '../kernel/decode.ts';

/** Bytes that slots keep for the next requests. Beyond that, a slot's memory is freed at its reply. */
const SPARE_BYTES_MAX = 4 * 2 ** 20;

/** A place in the file, large enough for any request. */
interface Slot {
  readonly offset: number;
  /** The most that it has held since its memory was last freed. */
  bytes: number;
}

/**
 * A sparse file on tmpfs. Its beginning is the buffer into which the kernel puts each request, so there is no moment at which
 * only this process knows one. Before the next read, the request is copied to a slot further on. Replies are not recorded:
 * the kernel can be asked which requests still wait.
 */
export class UnansweredRequests {
  /** What /dev/fuse is to be read into. */
  readonly buffer: Buffer;
  readonly #descriptor: number;
  readonly #used = new Map<number, Slot>();
  readonly #free: Slot[] = [];
  #spareBytes = 0;
  #end = REQUEST_BYTES_MAX;

  /** Opens or makes the file. Throws when there is no space for its buffer. */
  constructor(path: string) {
    this.#descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
    try {
      this.buffer = mapShared(this.#descriptor, REQUEST_BYTES_MAX);
    } catch (error) {
      closeSync(this.#descriptor);
      throw error;
    }
    // Touches each page: the kernel fails a request when it has to fetch one for a process that is being killed.
    this.buffer.set(Buffer.from(this.buffer));
  }

  /** The requests that earlier daemons have read and that still await a reply, oldest first. Call it once, before the first read. */
  inherit(isWaiting: (requestId: number) => boolean): Buffer[] {
    const found = new Map<number, Buffer>();
    const { size } = fstatSync(this.#descriptor);
    while (this.#end < size) {
      const slot = this.#newSlot();
      const request = this.#waitingAt(slot.offset, isWaiting);
      if (request === undefined) this.#empty(slot);
      else {
        slot.bytes = REQUEST_BYTES_MAX;
        this.#used.set(request.requestId, slot);
        found.set(request.requestId, request.bytes);
      }
    }
    // The copy of the last one may be missing, or half made.
    const last = this.#waitingAt(0, isWaiting);
    if (last !== undefined) {
      found.set(last.requestId, last.bytes);
      this.keep(last.bytes);
    }
    return [...found].sort(([a], [b]) => a - b).map(([, bytes]) => bytes);
  }

  /** Records a request that was read. Without free space it is skipped, and then fails with EIO if the daemon is killed. */
  keep(request: Buffer): void {
    if (request.length < REQUEST_HEADER_BYTES) return;
    const { opcode, requestId } = decodeHeader(request);
    if (SILENT_OPCODES.has(opcode)) return;
    const slot = this.#used.get(requestId) ?? this.#takeSlot();
    slot.bytes = Math.max(slot.bytes, request.length);
    if (this.#isWritten(request, slot)) this.#used.set(requestId, slot);
    else {
      this.#used.delete(requestId);
      this.#empty(slot);
    }
  }

  /** Frees a request's slot once the kernel has the reply. */
  answered(requestId: number): void {
    const slot = this.#used.get(requestId);
    if (slot === undefined) return;
    this.#used.delete(requestId);
    if (this.#spareBytes + slot.bytes > SPARE_BYTES_MAX) this.#empty(slot);
    else {
      this.#spareBytes += slot.bytes;
      this.#free.push(slot);
    }
  }

  /** Leaves the file to the next daemon. */
  close(): void {
    this.#used.clear();
    closeSync(this.#descriptor);
  }

  #waitingAt(offset: number, isWaiting: (requestId: number) => boolean) {
    const header = Buffer.alloc(REQUEST_HEADER_BYTES);
    readSync(this.#descriptor, header, 0, header.length, offset);
    const { length, opcode, requestId } = decodeHeader(header);
    if (length < header.length || length > REQUEST_BYTES_MAX) return undefined;
    if (SILENT_OPCODES.has(opcode) || !isWaiting(requestId)) return undefined;
    const bytes = Buffer.alloc(length);
    const isWhole = readSync(this.#descriptor, bytes, 0, length, offset) === length;
    return isWhole ? { requestId, bytes } : undefined;
  }

  #isWritten(request: Buffer, { offset }: Slot): boolean {
    try {
      return writeSync(this.#descriptor, request, 0, request.length, offset) === request.length;
    } catch {
      return false;
    }
  }

  #takeSlot(): Slot {
    const slot = this.#free.pop() ?? this.#newSlot();
    this.#spareBytes -= slot.bytes;
    return slot;
  }

  #newSlot(): Slot {
    this.#end += REQUEST_BYTES_MAX;
    return { offset: this.#end - REQUEST_BYTES_MAX, bytes: 0 };
  }

  /** Frees a slot and its memory. It is used last, after those that still have some. */
  #empty({ offset }: Slot): void {
    const slot = { offset, bytes: 0 };
    // Where holes cannot be made, half a request must still not pass for a whole one.
    if (punchHole(this.#descriptor, offset, REQUEST_BYTES_MAX) < 0)
      this.#isWritten(Buffer.alloc(REQUEST_HEADER_BYTES), slot);
    this.#free.unshift(slot);
  }
}
