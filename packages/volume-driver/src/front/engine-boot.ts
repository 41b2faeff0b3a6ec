/** Knows whether the Docker Engine is booting. It takes connections then, and answers none until it has started its containers. */
import { fetchHttp } from '@holdfast/runtime/http';

/** Watches the boots of one engine. */
export class EngineBoot {
  readonly #socketPath: string | undefined;
  #unanswered = 0;

  /** `socketPath`: of the engine's API. An engine that cannot be asked never counts as booting. */
  constructor(socketPath: string | undefined) {
    this.#socketPath = socketPath;
  }

  /** Whether the engine has yet to answer since {@link ask}. */
  get isUnderWay(): boolean {
    return this.#unanswered > 0;
  }

  /** To be called when the engine may be a new one. `signal` gives the question up. */
  ask(signal: AbortSignal): void {
    const socketPath = this.#socketPath;
    if (socketPath === undefined) return;
    this.#unanswered += 1;
    void fetchHttp({ socketPath }, { path: '/_ping', signal })
      .catch(() => {}) // there is no engine, or it has ended
      .finally(() => {
        this.#unanswered -= 1;
      });
  }
}
