/** Keeps work that can do without some peers from waiting for the same silent one again and again. */
import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { withDeadline } from '@holdfast/waiting';

/** Milliseconds. A call that takes longer and then fails marks its peer as silent. Later calls wait only this long. */
const PATIENCE_MS = 250;

/**
 * A host without power refuses nothing: each call to it takes its whole deadline. The map is not asked, because it does not
 * know of a cut link or a hanging disk.
 */
export class CircuitBreaker {
  readonly #silent = new Set<PeerNumber>();
  readonly #tried = new Set<PeerNumber>();

  /** As `send`. A silent peer gets one call at a time, which goes on after a DEADLINE; others are UNREACHABLE at once. */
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
