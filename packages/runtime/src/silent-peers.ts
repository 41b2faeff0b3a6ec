/** Remembers which peers gave no answer, so that they are asked last. */
import { codeOf, type PeerNumber } from '@holdfast/protocol';

/** One silent peer can take all the time of a short search. The next search must not begin with it again. */
export class SilentPeers {
  /** The one that was silent most recently is last. Replaced, never changed. */
  #peers: readonly PeerNumber[] = [];

  /** A comparison that sorts silent peers last. It stays as it is now, so a search that goes by it skips nobody. */
  order(): (one: PeerNumber, other: PeerNumber) => number {
    const peers = this.#peers;
    return (one, other) => peers.indexOf(one) - peers.indexOf(other);
  }

  answered(peer: PeerNumber): void {
    if (this.#peers.includes(peer)) this.#peers = this.#peers.filter((other) => other !== peer);
  }

  /** A call has failed, or was given up. An error that the peer has sent is an answer. */
  failed(peer: PeerNumber, error: unknown): void {
    const code = codeOf(error);
    if (code === 'DEADLINE' || code === 'UNREACHABLE' || code === 'EINTR')
      this.#peers = [...this.#peers.filter((other) => other !== peer), peer];
    else this.answered(peer);
  }
}
