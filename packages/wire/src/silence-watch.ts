/** Finds out that the other end of a connection is gone: soon while somebody waits for it, and seldom else. */
import { coalescedMs } from '@holdfast/runtime';
import { WIRE_LIMITS } from './limits.ts';

/** Milliseconds between two looks while somebody waits. A look that is late by half of that shows that this process stood still. */
const LOOK_MS = 1_000;

/** What a {@link SilenceWatch} sees of its connection, and does to it. */
export interface WatchedConnection {
  /** Milliseconds of silence after which a connection that nobody waits for is tried. */
  readonly restMs: number;
  readonly isAwaited: () => boolean;
  /** Whether this end has stopped reading. */
  readonly isPaused: () => boolean;
  readonly send: (frame: 'ping' | 'pong') => void;
  readonly onDead: () => void;
}

/** Of one connection. All times are those of performance.now. */
export class SilenceWatch {
  readonly #connection: WatchedConnection;
  #heardAt = performance.now();
  /** When the first ping since then was sent. */
  #pingedAt: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  #dueAt = 0;
  #isResting = false;
  #isStopped = false;

  constructor(connection: WatchedConnection) {
    this.#connection = connection;
    this.#rest(connection.restMs);
  }

  /** Bytes have arrived. */
  heard(): void {
    this.#heardAt = performance.now();
    this.#pingedAt = undefined;
  }

  /** To be called when somebody begins to wait. */
  awaited(): void {
    if (this.#isResting) this.#lookIn(coalescedMs(LOOK_MS));
  }

  /** For good. */
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #rest(ms: number): void {
    this.#lookIn(coalescedMs(Math.max(ms, LOOK_MS)));
    this.#isResting = true;
  }

  #lookIn(ms: number): void {
    clearTimeout(this.#timer);
    this.#isResting = false;
    this.#dueAt = performance.now() + ms;
    if (!this.#isStopped) this.#timer = setTimeout(() => this.#look(), ms).unref();
  }

  #look(): void {
    const { restMs, isAwaited, isPaused, send } = this.#connection;
    const now = performance.now();
    if (isPaused() || now - this.#dueAt > LOOK_MS / 2) {
      // Silent by our own doing: reading is stopped, or this process could not run. Show that we live.
      this.heard();
      send('pong');
    }
    const silentMs = now - this.#heardAt;
    const isWatched = isAwaited() || this.#pingedAt !== undefined;
    if (!isWatched && silentMs < restMs) this.#rest(restMs - silentMs);
    else if (silentMs <= WIRE_LIMITS.pingAfterMs) this.#lookIn(coalescedMs(LOOK_MS));
    else this.#pingOrGiveUp(now);
  }

  #pingOrGiveUp(now: number): void {
    const { pongWithinMs, deadAfterMs } = WIRE_LIMITS;
    this.#pingedAt ??= now;
    const leftMs = Math.max(this.#heardAt + deadAfterMs, this.#pingedAt + pongWithinMs) - now;
    if (leftMs <= 0) this.#connection.onDead();
    else {
      this.#connection.send('ping');
      this.#lookIn(Math.min(Math.ceil(leftMs), coalescedMs(LOOK_MS)));
    }
  }
}
