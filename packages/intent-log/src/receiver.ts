/** Serves the sockets of the intent logs. It runs on their thread. */
import type { Socket } from 'node:net';
import type { IntentLogId } from '@holdfast/protocol';
import { SlowSyncs } from '@holdfast/runtime/slow-syncs';
import { acceptSideSocket } from '@holdfast/wire/side-socket';
import { FrameCutter } from './frame-cutter.ts';
import type { IntentStore } from './store.ts';

const DURABLE = Uint8Array.of(1);
/** Answers that a mount has not read. With more, it does not read at all. */
const UNREAD_BYTES_MAX = 4096;

/** A socket that the main thread has handed over. */
export interface HandedSocket {
  /** The main thread's name for it. */
  readonly name: number;
  readonly descriptor: number;
  /** See SideSocket.key. */
  readonly key: Uint8Array | undefined;
}

/** Hands frames to the store, and has it flush once all sockets were read. */
export class IntentReceiver {
  readonly #store: IntentStore;
  readonly #sockets = new Map<number, Socket>();
  readonly #onFlush: (isSlow: boolean) => void;
  readonly #flushes = new SlowSyncs();
  #isFlushDue = false;

  /** `onFlush`: frames were handled. `isSlow`: their flush has taken much longer than usual. */
  constructor(store: IntentStore, onFlush: (isSlow: boolean) => void) {
    this.#store = store;
    this.#onFlush = onFlush;
  }

  /** Lets a socket write to a log. Closes it, and throws, if IntentStore.attach refuses. */
  attach(id: IntentLogId, { name, descriptor, key }: HandedSocket): void {
    let frames: FrameCutter | undefined;
    const socket = acceptSideSocket(descriptor, key, (bytes) => {
      if (frames?.push(bytes) !== true) socket.destroy();
      if (!this.#isFlushDue) setImmediate(this.#flush);
      this.#isFlushDue = true;
    });
    this.#sockets.set(name, socket);
    socket.once('close', () => this.#sockets.delete(name));
    const refused = (): void => void socket.destroy();
    const durable = (): void => {
      if (socket.writableLength < UNREAD_BYTES_MAX) socket.write(DURABLE);
      else refused();
    };
    try {
      frames = new FrameCutter(this.#store.attach(id, { durable, refused }));
    } catch (error) {
      refused();
      throw error;
    }
  }

  /** Closes a socket. Its log stays. */
  detach(name: number): void {
    this.#sockets.get(name)?.destroy();
  }

  readonly #flush = (): void => {
    this.#isFlushDue = false;
    const startMs = performance.now();
    this.#onFlush(this.#store.flush() && this.#flushes.took(performance.now() - startMs));
  };
}
