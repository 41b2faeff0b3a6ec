/** The mount's end of an intent log on one peer. */
import type { Socket } from 'node:net';
import { encodeAfter, HoldfastError, type Intent, type IntentLogId } from '@holdfast/protocol';
import { Deadlines } from '@holdfast/runtime';
import { type Invitation, readInPlace, type WireClient } from '@holdfast/wire';
import { FRAME_HEAD_BYTES, type FramePosition, frameOf, sealFrame } from './frame.ts';

export { FRAME_BYTES_MAX, FRAME_HEAD_BYTES } from './frame.ts';

/** Milliseconds that a peer may take to append. Then `fsync` goes to the shard. */
const APPEND_MS_MAX = 1_000;
/** The same to begin a log, for which it may have to start its thread and make a segment. */
const OPEN_MS_MAX = 3_000;

/** Encodes an entry, once for all peers. */
export function intentFrame(position: FramePosition, intent: Intent): Buffer {
  return sealFrame(encodeAfter(FRAME_HEAD_BYTES, intent), position);
}

/** A log that can be written. */
export interface IntentSink {
  /** False once the peer has refused an entry, was too slow, or is gone. */
  readonly isOpen: boolean;
  /** Resolves when a frame is durable. Throws UNREACHABLE and DEADLINE. */
  append(frame: Buffer): Promise<void>;
  /** The shard has all entries below this position. */
  settle(settled: number): void;
  /** Closes it once all entries were answered. */
  close(): void;
}

/** Begins a log on a peer. Throws that peer's errors, and outages. */
export async function openIntentLog(peer: WireClient, id: IntentLogId): Promise<IntentSink> {
  const how = { deadlineMs: OPEN_MS_MAX, connectMs: APPEND_MS_MAX };
  const { header } = await peer.call<Invitation>('intents.open', id, how);
  return new IntentStream(await peer.openSideSocket(header, OPEN_MS_MAX));
}

/** Sends frames as they are. Answers come in their order. */
export class IntentStream implements IntentSink {
  readonly #socket: Socket;
  readonly #waiting: PromiseWithResolvers<void>[] = [];
  readonly #deadlines = new Deadlines(() =>
    this.#fail(new HoldfastError('DEADLINE', `no intent was stored within ${APPEND_MS_MAX} ms`)),
  );
  #answered = 0;
  #isClosing = false;
  #failure: HoldfastError | undefined;

  constructor(socket: Socket) {
    this.#socket = socket;
    readInPlace(socket, ({ length }) => this.#acknowledged(length));
    const ended = (): void => this.#fail(new HoldfastError('UNREACHABLE', 'the intent log ended'));
    socket.on('error', ended).on('end', ended).on('close', ended).resume();
  }

  get isOpen(): boolean {
    return this.#failure === undefined && !this.#socket.destroyed;
  }

  append(frame: Buffer): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#socket.write(frame);
    const durable = Promise.withResolvers<void>();
    this.#deadlines.add(this.#answered + this.#waiting.length, APPEND_MS_MAX);
    this.#waiting.push(durable);
    return durable.promise;
  }

  #acknowledged(count: number): void {
    for (const { resolve } of this.#waiting.splice(0, count)) {
      this.#deadlines.remove(this.#answered++);
      resolve();
    }
    if (this.#isClosing) this.close();
  }

  settle(settled: number): void {
    if (this.#socket.writable) this.#socket.write(frameOf({ index: 0, settled }));
  }

  close(): void {
    this.#isClosing = true;
    if (this.#waiting.length === 0) this.#socket.destroySoon();
  }

  #fail(failure: HoldfastError): void {
    this.#failure ??= failure;
    this.#deadlines.close();
    this.#socket.destroy();
    for (const { reject } of this.#waiting.splice(0)) reject(failure);
  }
}
