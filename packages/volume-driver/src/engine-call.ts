/** The deadlines within one call of the engine. */
import type { QuorumWatch } from './quorum-watch.ts';

/** Milliseconds for all that a call does: the engine gives up after 60,000, and tries again. */
export const CALL_MS = 50_000;
/** Milliseconds of a call for one question to the cluster. */
export const CLUSTER_DEADLINE_MS = 10_000;

type Question<T> = (signal: AbortSignal) => Promise<T>;

/** What a call has left of its time. */
export class EngineCall {
  readonly #quorum: QuorumWatch;
  readonly #endsAtMs: number;

  constructor(quorum: QuorumWatch, limitMs = CALL_MS) {
    this.#quorum = quorum;
    this.#endsAtMs = performance.now() + limitMs;
  }

  /** Milliseconds for a step: `limitMs`, or what is left. */
  atMost(limitMs: number): number {
    return Math.max(0, Math.min(limitMs, this.#endsAtMs - performance.now()));
  }

  /** Whether the call has not waited for so long yet. */
  isWithin(ms: number): boolean {
    return this.atMost(CALL_MS) > CALL_MS - ms;
  }

  /** Asks the cluster. Throws DEADLINE; or NO_QUORUM, with the hosts that are missing, as soon as that is known. */
  ask<T>(what: string, question: Question<T>, limitMs = CLUSTER_DEADLINE_MS): Promise<T> {
    return this.#quorum.ask(what, this.atMost(limitMs), question);
  }

  /** The same for a container that starts, which has more patience. */
  askForContainer<T>(
    what: string,
    question: Question<T>,
    limitMs = CLUSTER_DEADLINE_MS,
  ): Promise<T> {
    return this.#quorum.askForContainer(what, this.atMost(limitMs), question);
  }
}
