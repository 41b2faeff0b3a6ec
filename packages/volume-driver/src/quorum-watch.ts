/** Knows whether the cluster has a quorum before Docker asks, so that Docker need not wait until that is found out. */
import { HoldfastError } from '@holdfast/protocol';
import { pause, Rounds, withDeadline } from '@holdfast/waiting';
import type { VolumeBackend } from './backend.ts';

/** Milliseconds between two looks at the peers: while there is a quorum, and while there is none. */
const LOOK_MS = 2_000;
const LOOK_AGAIN_MS = 200;
/** Milliseconds that a question gets although there was no quorum at the last look. One command of Docker asks up to three. */
const CHANCE_MS = 400;
/** Milliseconds after its start for which it is no outage that nobody has answered: this host's peer starts with the driver. */
const STARTING_MS = 15_000;

const BUSY =
  "enough hosts answer, but they are starting, choosing a leader, or too busy. Try again, or see what 'holdfast status' says";

/** Looks in the background which peers answer. */
export class QuorumWatch {
  readonly #rounds: Rounds;
  /** Why nothing can be decided, and what to do. */
  #missing: string | undefined;
  #isStarting = false;

  constructor(backend: Pick<VolumeBackend, 'missingPeers'>, startingMs = STARTING_MS) {
    const startedAtMs = performance.now() + startingMs;
    this.#rounds = new Rounds(async () => {
      try {
        this.#missing = await backend.missingPeers();
        this.#isStarting = false;
      } catch (error) {
        this.#missing = `${(error as Error).message}. Start Holdfast there, or mend the network; then it goes on by itself`;
        this.#isStarting = performance.now() < startedAtMs;
      }
      return this.#missing === undefined ? LOOK_MS : LOOK_AGAIN_MS;
    });
  }

  start(): void {
    this.#rounds.start();
  }

  /** Resolves when the look under way has ended. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** Asks the cluster. NO_QUORUM, with the hosts that are missing, as soon as that is known; DEADLINE after `limitMs`. */
  ask<T>(what: string, limitMs: number, question: (signal: AbortSignal) => Promise<T>): Promise<T> {
    let isLate = true;
    return withDeadline(what, limitMs, async (signal) => {
      const over = new AbortController();
      const until = AbortSignal.any([signal, over.signal]);
      try {
        return await Promise.race([question(until), this.#lost(what, until)]);
      } finally {
        isLate = signal.aborted;
        over.abort();
      }
    }).catch((cause: unknown) => {
      if (!isLate) throw cause; // the question's own error
      const message = `${what} takes more than ${Math.ceil(limitMs / 1000)} s: ${this.#missing ?? BUSY}`;
      throw new HoldfastError('DEADLINE', message, { cause });
    });
  }

  /** Rejects when the cluster has no quorum; never resolves. */
  async #lost(what: string, over: AbortSignal): Promise<never> {
    for (;;) {
      await pause(CHANCE_MS, over);
      if (over.aborted) return new Promise<never>(() => {});
      if (this.#missing !== undefined && !this.#isStarting)
        throw new HoldfastError('NO_QUORUM', `${what}: ${this.#missing}`);
      this.#rounds.wake();
    }
  }
}
