/** Knows whether the cluster has a quorum before Docker asks, so that Docker need not wait until that is found out. */
import { HoldfastError } from '@holdfast/protocol';
import { pause, Rounds, withDeadline } from '@holdfast/waiting';
import type { VolumeBackend } from './backend.ts';

/** Milliseconds between two looks at the peers: while there is a quorum, and while there is none. */
const LOOK_MS = 2_000;
const LOOK_AGAIN_MS = 200;
/** Milliseconds that a question gets although there was no quorum at the last look. One command of Docker asks up to three. */
const CHANCE_MS = 400;

/** Looks in the background which peers answer. */
export class QuorumWatch {
  readonly #rounds: Rounds;
  #missing: string | undefined;

  constructor(backend: Pick<VolumeBackend, 'missingPeers'>) {
    this.#rounds = new Rounds(async () => {
      this.#missing = await backend.missingPeers().catch(() => undefined);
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
    return withDeadline(what, limitMs, async (signal) => {
      const over = new AbortController();
      const until = AbortSignal.any([signal, over.signal]);
      try {
        return await Promise.race([question(until), this.#lost(what, until)]);
      } finally {
        over.abort();
      }
    });
  }

  /** Rejects when the cluster has no quorum; never resolves. */
  async #lost(what: string, over: AbortSignal): Promise<never> {
    for (;;) {
      await pause(CHANCE_MS, over);
      if (over.aborted) return new Promise<never>(() => {});
      if (this.#missing !== undefined)
        throw new HoldfastError('NO_QUORUM', `${what}: ${this.#missing}`);
      this.#rounds.wake();
    }
  }
}
