/** Knows whether the cluster has a quorum before Docker asks, so that Docker need not wait until that is found out. */
import { HoldfastError } from '@holdfast/protocol';
import { pause, type Rounds, Workers, withDeadline } from '@holdfast/runtime';
import type { VolumeBackend } from './backend.ts';

/** Milliseconds between two looks at the peers: while there is a quorum, and while there is none. */
const LOOK_MS = 2_000;
const LOOK_AGAIN_MS = 200;

/** How long a question waits while there seems to be no quorum. */
interface Patience {
  /** Milliseconds that it gets whatever the last look has found. */
  readonly chanceMs: number;
  /** Looks in a row that have found none. */
  readonly misses: number;
}

/** One command of Docker asks up to three questions, and somebody waits for it. */
const OF_COMMAND: Patience = { chanceMs: 100, misses: 1 };
/** A container is not to fail because the network has stumbled. */
const OF_CONTAINER: Patience = { chanceMs: 400, misses: 3 };
/** Milliseconds after which a question that waits learns what a look has found. */
const HEAR_MS = 50;
/** Milliseconds after its start for which it is no outage that nobody has answered: this host's peer starts with the driver. */
const STARTING_MS = 15_000;

const BUSY =
  "enough hosts answer, but they are starting, choosing a leader, or too busy. Try again, or see what 'holdfast status' says";

type Question<T> = (signal: AbortSignal) => Promise<T>;

/** Looks in the background which peers answer. */
export class QuorumWatch {
  readonly #rounds: Rounds;
  /** Why nothing can be decided, and what to do. */
  #missing: string | undefined;
  #misses = 0;
  #isStarting = false;

  constructor(
    backend: Pick<VolumeBackend, 'missingPeers'>,
    { startingMs = STARTING_MS, workers = new Workers() } = {},
  ) {
    const startedAtMs = performance.now() + startingMs;
    this.#rounds = workers.add('quorum-watch', LOOK_AGAIN_MS, async () => {
      try {
        // Hosts that were there a moment ago may only be busy.
        this.#missing = await backend.missingPeers(this.#misses === 0);
        this.#isStarting = false;
      } catch (error) {
        this.#missing = `${(error as Error).message}. Start Holdfast there, or repair the network; then it goes on by itself`;
        this.#isStarting = performance.now() < startedAtMs;
      }
      this.#misses = this.#missing === undefined ? 0 : this.#misses + 1;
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
  ask<T>(what: string, limitMs: number, question: Question<T>): Promise<T> {
    return this.#ask(what, limitMs, question, OF_COMMAND);
  }

  /** As {@link ask}, for a container that starts or ends: the peers get some 4 s to answer. */
  askForContainer<T>(what: string, limitMs: number, question: Question<T>): Promise<T> {
    return this.#ask(what, limitMs, question, OF_CONTAINER);
  }

  #ask<T>(what: string, limitMs: number, question: Question<T>, patience: Patience): Promise<T> {
    let isLate = true;
    return withDeadline(what, limitMs, async (signal) => {
      const over = new AbortController();
      const until = AbortSignal.any([signal, over.signal]);
      try {
        return await Promise.race([question(until), this.#lost(what, patience, until)]);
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
  async #lost(what: string, { chanceMs, misses }: Patience, over: AbortSignal): Promise<never> {
    await pause(chanceMs, over);
    for (let heard = 0; !over.aborted; heard++) {
      if (this.#misses >= misses && !this.#isStarting)
        throw new HoldfastError('NO_QUORUM', `${what}: ${this.#missing}`);
      if (heard % (LOOK_AGAIN_MS / HEAR_MS) === 0) this.#rounds.wake();
      await pause(HEAR_MS, over);
    }
    return new Promise<never>(() => {});
  }
}
