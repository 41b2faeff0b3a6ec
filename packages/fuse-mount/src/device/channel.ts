/** Reads requests from /dev/fuse and writes the replies. */
import { write, writeSync, writevSync } from 'node:fs';
import {
  readInto,
  setCloseOnExec,
  setNonBlocking,
  writeFrom,
  writeWithBadByte,
} from '@holdfast/linux/descriptors';
import { HoldfastError, type NodeReference } from '@holdfast/protocol';
import { REPLY_HEADER_BYTES, REQUEST_BYTES_MAX } from '../kernel/abi.ts';
import { markResent } from '../kernel/decode.ts';
import { emptyReply, finishReply } from '../kernel/encode.ts';
import { encodeInvalidateInode, lacksLastByte } from '../kernel/notify.ts';
import type { RequestHeader } from '../kernel/requests.ts';
import type { UnansweredRequests } from '../quirks/unanswered-requests.ts';
import { ManyNotifications } from './many-notifications.ts';
import { NotificationPool } from './notification-pool.ts';
import { NotifierThreads } from './notifier-threads.ts';
import { type Readiness, watch } from './readiness.ts';

/** Linux errno numbers that the device answers with (asm-generic/errno*.h). */
const DEVICE_ERRNO = { ENOENT: 2, EINTR: 4, EAGAIN: 11, ENODEV: 19, EINVAL: 22 } as const;

/** Requests read before the event loop turns, so that timers and sockets have their share. */
const DRAIN_MAX = 32;
/** Buffers that writev(2) takes. Node.js would make several calls of more, and the kernel wants a reply in one. */
const IOV_MAX = 1024;

/** A reply: encoded bytes with space for the header in front, or file data to follow a header. */
export type Reply = Buffer | { readonly data: readonly Uint8Array[] };

/** A request's identity, all that a reply needs of it. */
type RequestId = Pick<RequestHeader, 'requestId' | 'isResent'>;

/** What the channel calls. */
export interface ChannelListener {
  /** Receives one request. The channel reuses the bytes after the call. Must not throw. */
  onRequest(bytes: Buffer): void;
  /** A notification is sent that may have to wait for requests which were not read yet. */
  onNotifying?(): void;
  /** The connection has ended: without error because of an unmount, else by a failure of the device. */
  onEnd(error: HoldfastError | undefined): void;
}

/**
 * The open /dev/fuse of one connection. Requests are read and replies are written synchronously on the main thread, which makes
 * them cheap. Notifications that can block are sent from other threads: the kernel may hold them up until we have answered
 * another request, which would be an unkillable deadlock.
 */
export class Channel {
  readonly #descriptor: number;
  #buffer: Buffer = Buffer.allocUnsafeSlow(REQUEST_BYTES_MAX);
  readonly #readiness: Readiness;
  readonly #pool = new NotificationPool((message) =>
    lacksLastByte(message)
      ? writeWithBadByte(this.#descriptor, message)
      : new Promise((resolve) => write(this.#descriptor, message, () => resolve())),
  );
  readonly #threads: NotifierThreads;
  readonly #many = new ManyNotifications({
    byPool: (message) => this.notify(message),
    byThread: (queue) => this.#threads.send(queue),
    hasSpareThread: () => this.#threads.hasSpare,
    nowMs: () => performance.now(),
  });
  #listener: ChannelListener | undefined;
  #journal: UnansweredRequests | undefined;
  #isPaused = false;
  #isEnded = false;
  #notifying = 0;
  /** Whether the last {@link readNext} found nothing. */
  #wasEmpty = false;
  /** Callbacks to run when a read finds the queue empty. */
  #waitingForEnd: (() => void)[] = [];

  /** Takes over a descriptor of /dev/fuse that is, or will be, mounted. `readiness` lets tests choose PollReadiness. */
  constructor(descriptor: number, readiness: typeof watch = watch) {
    this.#descriptor = descriptor;
    this.#threads = new NotifierThreads(descriptor);
    const result = Math.min(setNonBlocking(descriptor), setCloseOnExec(descriptor));
    if (result < 0) {
      const message = `descriptor ${descriptor} is not open (errno ${-result}); the keeper must pass /dev/fuse`;
      throw new HoldfastError('EBADF', message);
    }
    this.#readiness = readiness(descriptor, this.#buffer);
  }

  /** For a kernel without RESEND: keeps requests for the next daemon from now on. The channel closes the journal. */
  keepRequestsIn(journal: UnansweredRequests): void {
    this.#journal = journal;
    this.#buffer = journal.buffer;
    this.#readiness.useBuffer?.(journal.buffer);
  }

  /** Starts to read. Requests that earlier daemons left in the journal come first, as if the kernel had resent them. */
  start(listener: ChannelListener): void {
    this.#listener = listener;
    this.#readiness.start((length) => this.#drain(length));
    for (const bytes of this.#journal?.inherit((id) => this.#isWaiting(id)) ?? []) {
      markResent(bytes);
      listener.onRequest(bytes);
    }
  }

  /**
   * Asks the kernel whether a request still waits, by answering EAGAIN to its INTERRUPT, which has the next id (`fuse_dev_do_write`).
   * ENOENT: it does not. EINVAL: it does. Success: it does, its caller has had a signal, and the INTERRUPT comes again.
   */
  #isWaiting(requestId: number): boolean {
    try {
      this.#writeError({ requestId: requestId + 1, isResent: false }, DEVICE_ERRNO.EAGAIN);
      return true;
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'EINVAL';
    }
  }

  /** The id by which the kernel knows a request. Those that came from the journal do not have its resend bit. */
  idOf(request: RequestId): RequestId {
    if (this.#journal === undefined || !request.isResent) return request;
    return { requestId: request.requestId, isResent: false };
  }

  /** Stops reading: requests wait in the kernel, interrupts too. */
  pause(): void {
    if (this.#isPaused || this.#isEnded) return;
    this.#isPaused = true;
    this.#readiness.pause();
  }

  /** Goes on reading. */
  resume(): void {
    if (!this.#isPaused || this.#isEnded) return;
    this.#isPaused = false;
    this.#readiness.resume();
    if (this.#waitingForEnd.length > 0) this.#drainSoon();
  }

  /** Resolves when all requests that the kernel had for us at this moment have been read; never once it is closed. */
  async drained(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#waitingForEnd.push(resolve);
      this.#drainSoon();
    });
  }

  /** Reads a request at once, without waiting for the event loop. False: there is none, or reading has stopped. */
  readNext(): boolean {
    if (this.#isPaused || this.#isEnded) return false;
    const length = readInto(this.#descriptor, this.#buffer);
    const hasJustCome = this.#wasEmpty;
    // A device that has failed is readable: the event loop's own read then ends the connection.
    this.#wasEmpty = length <= 0;
    if (this.#wasEmpty) return false;
    // A request that has just come seldom has another behind it, and looking for one would delay the reply.
    if (hasJustCome) this.#received(this.#buffer.subarray(0, length));
    else this.#drain(length);
    return true;
  }

  #drainSoon(): void {
    setImmediate(() => {
      if (!this.#isPaused && !this.#isEnded) this.#drain(0);
    });
  }

  get isClosed(): boolean {
    return this.#isEnded;
  }

  /** Stops for good. The descriptor stays open, so that the connection lives on for the next daemon. */
  close(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#readiness.close();
    this.#journal?.close();
  }

  /**
   * Answers a request with success. False when the kernel no longer waits for it: its caller was
   * killed, the connection has ended, or it has been answered before.
   */
  reply(request: RequestId, reply: Reply): boolean {
    if (!('data' in reply)) {
      finishReply(reply, this.idOf(request), { errno: 0, length: reply.length });
      return this.#send(request, () => writeSync(this.#descriptor, reply));
    }
    const header = emptyReply(0);
    const length = reply.data.reduce((sum, { length }) => sum + length, REPLY_HEADER_BYTES);
    finishReply(header, this.idOf(request), { errno: 0, length });
    const data = reply.data.length < IOV_MAX ? reply.data : [Buffer.concat(reply.data)];
    return this.#send(request, () => writevSync(this.#descriptor, [header, ...data]));
  }

  /** Answers a request with a positive errno; returns as {@link reply}. */
  replyError(request: RequestId, errno: number): boolean {
    try {
      this.#writeError(request, errno);
      return true;
    } catch (error) {
      return this.#isNotWaiting(error);
    } finally {
      this.#journal?.answered(request.requestId);
    }
  }

  #writeError(request: RequestId, errno: number): void {
    const header = emptyReply(0);
    finishReply(header, this.idOf(request), { errno, length: header.length });
    writeSync(this.#descriptor, header);
  }

  /**
   * Sends a notification; resolves when the kernel has done it, which may need replies from us, so
   * it must never be awaited before a reply. Never rejects: what the kernel does not know needs no
   * notification (ENOENT), and a connection that ended has no caches.
   */
  notify(message: Buffer): Promise<void> {
    return this.#counted(this.#pool.send(message));
  }

  /** As {@link notify}, for any number of notifications. */
  notifyAll(messages: readonly Buffer[]): Promise<void> {
    return this.#counted(this.#many.send(messages));
  }

  /** Whether a notification is under way. Its thread cannot end, not even by SIGKILL, before the kernel has done it. */
  get isNotifying(): boolean {
    return this.#notifying > 0;
  }

  async #counted(sending: Promise<void>): Promise<void> {
    this.#notifying += 1;
    this.#listener?.onNotifying?.();
    await sending;
    this.#notifying -= 1;
  }

  /** Synchronously sends a notification that never waits for this daemon, such as RESEND. False when the kernel refuses it. */
  notifyNow(message: Buffer): boolean {
    try {
      writeSync(this.#descriptor, message);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Whether the kernel has an inode in memory: it refuses to drop the attributes of any other with ENOENT. True when that cannot
   * be found out. Not for open files: if one is just being evicted, the kernel might wait for its I/O, and so for this thread.
   */
  hasInode(node: NodeReference): boolean {
    if (this.#isEnded) return true;
    return writeFrom(this.#descriptor, encodeInvalidateInode(node, -1)) !== -DEVICE_ERRNO.ENOENT;
  }

  #send(request: RequestId, writeReply: () => number): boolean {
    try {
      writeReply();
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EINVAL') return this.#isNotWaiting(error);
      // The kernel found the reply malformed and may still wait: never leave it without an answer.
      return this.replyError(request, 5);
    } finally {
      this.#journal?.answered(request.requestId);
    }
  }

  #isNotWaiting(error: unknown): false {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENODEV' || code === 'EPERM') return false;
    if (code === 'ECONNABORTED' || code === 'ENOTCONN' || code === 'EINVAL') return false;
    throw new HoldfastError('INTERNAL', `a reply cannot be written (${code})`, { cause: error });
  }

  #drain(firstLength: number): void {
    let length = firstLength;
    for (let turn = 0; turn < DRAIN_MAX && !this.#isEnded; turn += 1) {
      const isOwnRead = length === 0;
      if (isOwnRead) length = readInto(this.#descriptor, this.#buffer);
      if (length === -DEVICE_ERRNO.EAGAIN) {
        for (const resolve of this.#waitingForEnd.splice(0)) resolve();
        return;
      }
      if (length < 0 && !(isOwnRead && isPassing(-length))) {
        this.#end(-length);
        return;
      }
      if (length > 0) this.#received(this.#buffer.subarray(0, length));
      if (this.#isPaused) return;
      length = 0;
    }
    if (this.#waitingForEnd.length > 0) this.#drainSoon();
  }

  #received(bytes: Buffer): void {
    this.#journal?.keep(bytes);
    this.#listener?.onRequest(bytes);
  }

  #end(errno: number): void {
    this.close();
    const isUnmounted = errno === DEVICE_ERRNO.ENODEV;
    const failure = new HoldfastError('DISK_FAILED', `reading /dev/fuse failed (errno ${errno})`);
    this.#listener?.onEnd(isUnmounted ? undefined : failure);
  }
}

/** The request's caller was killed while it was being read, or a signal came: the next read may succeed. */
function isPassing(errno: number): boolean {
  return errno === DEVICE_ERRNO.ENOENT || errno === DEVICE_ERRNO.EINTR;
}
