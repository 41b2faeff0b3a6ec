/** One established connection: matches answers to calls, and carries notices. */

import type { Socket } from 'node:net';
import { bodyPassed } from '@holdfast/memory/v8-garbage-collection';
import {
  decode,
  decodeRequest,
  encode,
  encodeBriefly,
  fromWireError,
  HoldfastError,
  toWireError,
  type WireError,
} from '@holdfast/protocol';
import { Deadlines } from '@holdfast/runtime';
import { RECEIVED_BODIES } from './body-buffers.ts';
import { FRAME, type FrameHead } from './frame.ts';
import { FrameReader } from './frame-reader.ts';
import type { PeerIdentity } from './identity.ts';
import { WIRE_LIMITS } from './limits.ts';
import { Outbox } from './outbox.ts';
import { readInPlace } from './read-in-place.ts';
import { Cancellation, type RequestOn, ServedRequest } from './served-request.ts';
import { SilenceWatch } from './silence-watch.ts';

/** One call as the serving side sees it. */
export type WireRequest<Header = unknown> = RequestOn<WireConnection, Header>;

export interface WireAnswer {
  readonly header: unknown;
  /** Must not change until `onSent`. */
  readonly body?: Uint8Array | readonly Uint8Array[];
  /** Called once when the body has been handed to the system, or will never be. */
  readonly onSent?: () => void;
  /** Nobody reads the body of the request any more: its memory may serve the next one. */
  readonly isDoneWithBody?: boolean;
}

/** A message whose body is still arriving. */
interface Arriving {
  readonly head: FrameHead;
  readonly payload: Buffer;
  readonly body: Buffer;
  checksums: number[] | undefined;
  filled: number;
}

interface PendingCall {
  readonly method: string;
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  readonly tag: number | undefined;
  readonly onAbort: () => void;
  readonly resolve: (answer: { header: unknown; body: Uint8Array }) => void;
  readonly reject: (error: HoldfastError) => void;
}

interface Options {
  readonly socket: Socket;
  readonly peer: PeerIdentity;
  /** Serves a request; absent on the calling side. */
  readonly serve?: (request: WireRequest) => Promise<WireAnswer>;
  readonly onNotice?: (method: string, header: unknown) => void;
}

/** One end of an established connection: calls, answers and notices over frames. */
export class WireConnection {
  readonly peer: PeerIdentity;
  readonly #options: Options;
  readonly #socket: Socket;
  readonly #outbox: Outbox;
  readonly #reader: FrameReader;
  readonly #calls = new Map<number, PendingCall>();
  readonly #deadlines = new Deadlines((id) => this.#late(id));
  readonly #serving = new Map<number, Cancellation>();
  readonly #arriving = new Map<number, Arriving>();
  readonly #closeListeners: (() => void)[] = [];
  readonly #silence: SilenceWatch;
  #nextId = 0;
  #heldBytes = 0;
  #isAlwaysAwaited = false;
  #isClosing = false;
  #wasEndedThere = false;
  #failure: HoldfastError | undefined;

  constructor(options: Options) {
    this.#options = options;
    this.peer = options.peer;
    this.#socket = options.socket;
    this.#outbox = new Outbox(options.socket);
    this.#reader = new FrameReader({
      frame: (head, payload) => this.#frame(head, payload),
      place: (head) => this.#place(head),
      filled: (head) => this.#filled(head),
    });
    this.#socket.setNoDelay(true);
    readInPlace(this.#socket, (part) => this.received(part));
    this.#socket.on('error', (cause: NodeJS.ErrnoException) => {
      this.#wasEndedThere ||= this.isOpen && ENDED_THERE.has(cause.code ?? '');
      this.#fail('UNREACHABLE', cause.message, cause);
    });
    this.#socket.on('close', () => {
      this.#wasEndedThere ||= this.isOpen;
      this.#fail('UNREACHABLE', 'the connection ended');
    });
    this.#silence = new SilenceWatch({
      restMs: WIRE_LIMITS.restMs[options.serve === undefined ? 'calling' : 'serving'],
      isAwaited: () => this.#isAlwaysAwaited || this.busy + this.#arriving.size > 0,
      isPaused: () => this.#socket.isPaused(),
      send: (frame) => void this.#outbox.send(FRAME[frame], 0, EMPTY),
      onDead: () => this.#fail('UNREACHABLE', 'the peer is silent'),
    });
  }

  get isOpen(): boolean {
    return this.#failure === undefined;
  }

  /**
   * Whether the other host ended the connection, as it does for a process that ends: so the host is alive.
   * False when the connection is open, was ended here, or the other side fell silent.
   */
  get wasEndedThere(): boolean {
    return this.#wasEndedThere;
  }

  /** Where the other end listens, for the calling side; undefined on a unix socket, or when it has ended. */
  get remote(): { readonly host: string; readonly port: number } | undefined {
    const { remoteAddress: host, remotePort: port } = this.#socket;
    return host === undefined || port === undefined ? undefined : { host, port };
  }

  /** Why the connection ended; undefined while it has not. */
  get failure(): HoldfastError | undefined {
    return this.#failure;
  }

  /** Calls under way here plus requests being served. */
  get busy(): number {
    return this.#calls.size + this.#serving.size;
  }

  /** Told once, when the connection is no more. */
  onClose(listener: () => void): void {
    if (this.#failure === undefined) this.#closeListeners.push(listener);
    else listener();
  }

  /** From now on, silence ends the connection within seconds also while no call is under way. */
  watchClosely(): void {
    this.#isAlwaysAwaited = true;
    this.#silence.awaited();
  }

  /** Sends a one-way message; lost when the connection ends. */
  notify(method: string, header: unknown): void {
    if (this.isOpen) void this.#outbox.send(FRAME.notice, 0, encode({ method, header }));
  }

  /**
   * Calls the other side. The body belongs to the connection until the call is over. Throws the
   * other side's error, UNREACHABLE when the connection ends first (whether it took effect is then
   * unknown), OTHER_VERSION, DEADLINE, EINTR by the signal, OVERLOADED with too many calls under way,
   * TOO_LARGE when the request is not sent for its length, INTERNAL when the answer is not.
   */
  call(
    method: string,
    header: unknown,
    options: {
      body?: Uint8Array | readonly Uint8Array[];
      /** See {@link WireRequest.checksums}: when they are known, and the body is in one piece. */
      checksums?: readonly number[];
      signal?: AbortSignal;
      deadlineMs: number;
      tag?: number;
    },
  ): Promise<{ header: unknown; body: Uint8Array }> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (options.signal?.aborted === true) return Promise.reject(new HoldfastError('EINTR'));
    if (this.#calls.size >= WIRE_LIMITS.requestsMax)
      return Promise.reject(new HoldfastError('OVERLOADED', 'too many calls are under way'));
    const id = this.#freeId();
    return new Promise((resolve, reject) => {
      const { signal, deadlineMs, tag } = options;
      const payload = encodeBriefly({ method, header });
      const parts = bodyParts(options.body);
      if (!fitsMessage(payload, parts))
        throw new HoldfastError('TOO_LARGE', `${method}: the request does not fit a message`);
      const onAbort = (): void => this.#giveUp(id, new HoldfastError('EINTR'));
      signal?.addEventListener('abort', onAbort, { once: true });
      this.#calls.set(id, { method, deadlineMs, signal, tag, onAbort, resolve, reject });
      this.#deadlines.add(id, deadlineMs);
      this.#silence.awaited();
      void this.#outbox.send(FRAME.request, id, payload, parts, options.checksums);
    });
  }

  /** Ends the calls under way that have a tag, with an error. They may still take effect. */
  giveUp(tag: number, error: HoldfastError): void {
    for (const [id, call] of this.#calls) if (call.tag === tag) this.#giveUp(id, error);
  }

  /** Forgets a call, and returns it for its caller to be told. Undefined: it was over before. */
  #finish(id: number): PendingCall | undefined {
    const call = this.#calls.get(id);
    if (call === undefined) return undefined;
    call.signal?.removeEventListener('abort', call.onAbort);
    this.#calls.delete(id);
    this.#deadlines.remove(id);
    this.#arriving.delete(id);
    // Refused before all of it was sent: the rest is not wanted.
    this.#outbox.drop(id);
    return call;
  }

  #giveUp(id: number, error: HoldfastError): void {
    this.#finish(id)?.reject(error);
    void this.#outbox.send(FRAME.cancel, id, EMPTY);
  }

  #late(id: number): void {
    const { method, deadlineMs } = this.#calls.get(id) as PendingCall;
    const text = `${method}: no answer within ${Math.round(deadlineMs)} ms`;
    this.#giveUp(id, new HoldfastError('DEADLINE', text));
  }

  /**
   * Ends the connection: what is being served is answered first, for a while at most; new requests
   * are refused SHUTTING_DOWN, our own calls fail.
   */
  async close(): Promise<void> {
    this.#isClosing = true;
    const deadline = performance.now() + WIRE_LIMITS.drainMs;
    while (this.#serving.size > 0 && this.isOpen && performance.now() < deadline) {
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    if (this.isOpen) await this.#flush(deadline - performance.now());
    this.#fail('UNREACHABLE', 'the connection was closed');
  }

  /** Resolves when the system has taken all that was written. */
  #flush(withinMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.max(1, withinMs));
      const done = (): void => {
        clearTimeout(timer);
        resolve();
      };
      this.onClose(done);
      this.#outbox.flush();
      this.#socket.end(done);
    });
  }

  #freeId(): number {
    for (;;) {
      this.#nextId = (this.#nextId & 0x7fffffff) + 1;
      if (!this.#calls.has(this.#nextId)) return this.#nextId;
    }
  }

  /** Takes bytes that were read from the socket. */
  received(part: Buffer): void {
    if (!this.isOpen) return;
    this.#silence.heard();
    try {
      this.#reader.push(part);
    } catch (error) {
      const known =
        error instanceof HoldfastError
          ? error
          : new HoldfastError('INTERNAL', String(error), { cause: error });
      if (known.code === 'OTHER_VERSION') {
        // Any frame says which version we speak: the other end can then tell its user.
        void this.#outbox.send(FRAME.pong, 0, EMPTY);
        this.#fail('OTHER_VERSION', known.message, error);
      } else this.#fail(known.code === 'CORRUPT' ? 'CORRUPT' : 'UNREACHABLE', known.message, error);
    }
  }

  #frame(head: FrameHead, payload: Buffer): void {
    switch (head.type) {
      case FRAME.ping:
        void this.#outbox.send(FRAME.pong, 0, EMPTY);
        return;
      case FRAME.pong:
        return;
      case FRAME.cancel:
        this.#cancelled(head.id);
        return;
      default:
        this.#message(head, payload);
    }
  }

  #message(head: FrameHead, payload: Buffer): void {
    this.#silence.awaited();
    if (head.bodyBytes === 0) {
      this.#complete(head, payload, { body: EMPTY, checksums: [] });
      return;
    }
    if (this.#arriving.has(head.id))
      throw new HoldfastError('CORRUPT', 'two bodies of one message');
    if (!this.#isWelcome(head)) return;
    if (this.#arriving.size >= WIRE_LIMITS.requestsMax)
      throw new HoldfastError('CORRUPT', 'too many bodies at once');
    const body = RECEIVED_BODIES.take(head.bodyBytes);
    this.#arriving.set(head.id, { head, payload, body, checksums: [], filled: 0 });
    if (head.type === FRAME.request) this.#hold(head.bodyBytes);
  }

  /** Whether a body that is announced is wanted; else its segments are passed over. */
  #isWelcome(head: FrameHead): boolean {
    if (head.type !== FRAME.request) return this.#calls.has(head.id);
    if (this.#heldBytes + head.bodyBytes <= WIRE_LIMITS.refusedBytesMax) return true;
    const refusal = new HoldfastError('OVERLOADED', 'too many bytes wait on this connection');
    void this.#outbox.send(FRAME.failure, head.id, encode(toWireError(refusal)));
    return false;
  }

  #place({ id, payloadBytes }: FrameHead): Uint8Array | undefined {
    const arriving = this.#arriving.get(id);
    if (arriving === undefined) return undefined; // cancelled or refused
    const { body, filled } = arriving;
    if (filled + payloadBytes > body.length)
      throw new HoldfastError('CORRUPT', 'a body is longer than announced');
    return body.subarray(filled, filled + payloadBytes);
  }

  #filled({ id, payloadBytes, payloadCrc }: FrameHead): void {
    const arriving = this.#arriving.get(id);
    if (arriving === undefined) return;
    // A body of several parts has short segments in between.
    if (arriving.filled % WIRE_LIMITS.segmentBytes !== 0) arriving.checksums = undefined;
    arriving.checksums?.push(payloadCrc);
    arriving.filled += payloadBytes;
    if (arriving.filled < arriving.body.length) return;
    this.#arriving.delete(id);
    bodyPassed(arriving.body);
    this.#complete(arriving.head, arriving.payload, arriving);
  }

  #complete(
    head: FrameHead,
    payload: Buffer,
    { body, checksums }: Pick<Arriving, 'body' | 'checksums'>,
  ): void {
    if (head.type === FRAME.request) {
      void this.#serve(head.id, payload, { body, checksums });
      return;
    }
    if (head.type === FRAME.notice) {
      const { method, header } = decode<{ method: string; header: unknown }>(payload);
      this.#options.onNotice?.(method, header);
      return;
    }
    if (!this.#calls.has(head.id)) return; // given up meanwhile
    // Decoded before the call is forgotten: if this throws, the call has to fail with the connection.
    const header = decode(payload);
    const failure = head.type === FRAME.failure ? fromWireError(header as WireError) : undefined;
    const call = this.#finish(head.id);
    if (failure === undefined) call?.resolve({ header, body });
    else call?.reject(failure);
  }

  async #serve(
    id: number,
    payload: Buffer,
    { body, checksums }: Pick<Arriving, 'body' | 'checksums'>,
  ): Promise<void> {
    const controller = new Cancellation();
    let answer: WireAnswer | undefined;
    try {
      const { serve } = this.#options;
      if (serve === undefined) throw new HoldfastError('ENOSYS', 'this end serves no calls');
      if (this.#isClosing) throw new HoldfastError('SHUTTING_DOWN');
      if (this.#serving.has(id)) throw new HoldfastError('BAD_REQUEST', 'two requests of one id');
      if (this.#serving.size >= WIRE_LIMITS.requestsMax) throw new HoldfastError('OVERLOADED');
      this.#serving.set(id, controller);
      const { method, header } = decodeRequest<WireRequest>(payload, 'the request');
      const call = { method, body, checksums, peer: this.peer, connection: this };
      answer = await serve(new ServedRequest(call, header, controller));
      if (!this.isOpen || controller.isAborted) return;
      const encoded = encodeBriefly(answer.header);
      const parts = bodyParts(answer.body);
      // Not a refusal: the call has taken effect.
      if (!fitsMessage(encoded, parts))
        throw new HoldfastError('INTERNAL', `${method}: the answer does not fit a message`);
      await this.#outbox.send(FRAME.response, id, encoded, parts);
    } catch (error) {
      if (this.isOpen) void this.#outbox.send(FRAME.failure, id, encode(toWireError(error)));
    } finally {
      if (this.#serving.get(id) === controller) this.#serving.delete(id);
      this.#release(body.length);
      if (answer?.isDoneWithBody === true) RECEIVED_BODIES.release(body);
      answer?.onSent?.();
    }
  }

  #cancelled(id: number): void {
    const arriving = this.#arriving.get(id);
    if (arriving !== undefined) {
      this.#arriving.delete(id);
      this.#release(arriving.body.length);
    }
    this.#serving.get(id)?.abort();
    this.#outbox.drop(id);
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    // A body half arrived must be able to come to its end: only then is reading stopped.
    if (this.#heldBytes > WIRE_LIMITS.heldBytesMax && this.#arriving.size <= 1)
      this.#socket.pause();
  }

  #release(bytes: number): void {
    this.#heldBytes -= bytes;
    // More bodies may have been announced in the last bytes that were read: they alone can be above the bound.
    const mayRead = this.#heldBytes <= WIRE_LIMITS.heldBytesMax || this.#arriving.size > 1;
    if (mayRead && this.#socket.isPaused()) this.#socket.resume();
  }

  #fail(code: 'UNREACHABLE' | 'CORRUPT' | 'OTHER_VERSION', message: string, cause?: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = new HoldfastError(code, message, cause === undefined ? {} : { cause });
    this.#silence.stop();
    this.#outbox.close();
    for (const id of this.#calls.keys()) this.#finish(id)?.reject(this.#failure);
    this.#deadlines.close();
    for (const controller of this.#serving.values()) controller.abort();
    this.#arriving.clear();
    if (code === 'OTHER_VERSION') {
      this.#outbox.flush();
      this.#socket.destroySoon();
    } else this.#socket.destroy();
    for (const listener of this.#closeListeners.splice(0)) listener();
  }
}

const EMPTY = Buffer.alloc(0);
/** Errors of a connection that the other host has ended, tcp(7). */
const ENDED_THERE: ReadonlySet<string> = new Set(['ECONNRESET', 'EPIPE']);

/** The other end takes a longer message for damage, and ends the connection with all calls on it. */
function fitsMessage(payload: Uint8Array, parts: readonly Uint8Array[]): boolean {
  const bodyBytes = parts.reduce((sum, part) => sum + part.length, 0);
  return payload.length <= WIRE_LIMITS.headerBytesMax && bodyBytes <= WIRE_LIMITS.bodyBytesMax;
}

function bodyParts(body: Uint8Array | readonly Uint8Array[] | undefined): readonly Uint8Array[] {
  if (body === undefined) return [];
  return body instanceof Uint8Array ? [body] : body;
}
