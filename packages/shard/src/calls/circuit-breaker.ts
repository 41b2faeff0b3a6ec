/** A circuit breaker: keeps optional work from waiting for the same silent peer again and again. */
import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';

/** Milliseconds. A call that takes longer and then fails marks its peer as silent. Later calls wait only this long. */
const PATIENCE_MS = 250;

/**
 * A host without power does not refuse connections, so each call to it runs to its deadline. The
 * cluster map is no help here, because it does not show a cut link or a hanging disk.
 */
export class CircuitBreaker {
  readonly #silent = new Set<PeerNumber>();
  readonly #tried = new Set<PeerNumber>();

  /**
   * Calls `send`. A silent peer gets one probe at a time, which continues in the background after
   * it has thrown DEADLINE. Other calls meanwhile fail at once with UNREACHABLE.
   */
  async call<T>(peer: PeerNumber, send: () => Promise<T>): Promise<T> {
    if (!this.#silent.has(peer)) return this.#watched(peer, send);
    if (this.#tried.has(peer)) throw new HoldfastError('UNREACHABLE', `peer ${peer} is silent`);
    this.#tried.add(peer);
    const answer = this.#watched(peer, send).finally(() => this.#tried.delete(peer));
    return withDeadline(`peer ${peer}`, PATIENCE_MS, () => answer);
  }

  async #watched<T>(peer: PeerNumber, send: () => Promise<T>): Promise<T> {
    const startMs = performance.now();
    try {
      const answer = await send();
      this.#silent.delete(peer);
      return answer;
    } catch (error) {
      if (performance.now() - startMs > PATIENCE_MS) this.#silent.add(peer);
      throw error;
    }
  }
}
