/** Puts the replicas of a chunk in the order in which they are asked. */
import {
  type ChunkId,
  type ClusterMap,
  type PeerNumber,
  partitionOf,
  placementOf,
} from '@holdfast/protocol';

/** A peer that was waited for in vain is asked last for so many times as long: trying it again then costs little of a reader's time. */
const SLOW_TIMES = 20;
const SLOW_MS_MAX = 10_000;

/** Calls in flight to each peer, and who was slow, so that readers spread over the less busy replicas. */
export class PeerLoad {
  readonly #inFlight = new Map<PeerNumber, number>();
  readonly #slowUntilMs = new Map<PeerNumber, number>();

  /** A peer that was asked later has answered first. */
  overtaken(peer: PeerNumber, waitedMs: number): void {
    this.#slowUntilMs.set(peer, performance.now() + Math.min(SLOW_MS_MAX, SLOW_TIMES * waitedMs));
  }

  isSlow(peer: PeerNumber): boolean {
    return performance.now() < (this.#slowUntilMs.get(peer) ?? 0);
  }

  of(peer: PeerNumber): number {
    return this.#inFlight.get(peer) ?? 0;
  }

  /** Counts a call for as long as it runs. */
  async during<T>(peer: PeerNumber, call: () => Promise<T>): Promise<T> {
    this.#inFlight.set(peer, this.of(peer) + 1);
    try {
      return await call();
    } finally {
      this.#inFlight.set(peer, this.of(peer) - 1);
    }
  }
}

/**
 * The peers that may hold a chunk, best first: this host's own peer, then peers that are up, the
 * least busy first, then those of the table before (they hold what the new ones have not fetched
 * yet), then slow ones, last the ones that are down. `copies`: how many the chunk probably has, 0 for all.
 * The replicas behind that many are not asked just because they are less busy, and in the wide rows of a cluster with parts not
 * for being on this host either.
 */
export function readOrder(
  map: ClusterMap,
  chunk: ChunkId,
  own: PeerNumber | undefined,
  load: PeerLoad,
  copies: number,
): PeerNumber[] {
  const placement = placementOf(map, partitionOf(chunk));
  const likely = copies === 0 ? placement.replicas : placement.replicas.slice(0, copies);
  const isUp = (peer: PeerNumber): boolean => {
    const state = map.peers.find((record) => record.number === peer)?.state;
    return state === 'up' || state === 'draining';
  };
  const rank = (peer: PeerNumber): number => {
    if (!isUp(peer)) return 4;
    if (load.isSlow(peer)) return 3;
    const isSpare = placement.replicas.includes(peer) && !likely.includes(peer);
    if (peer === own && !(isSpare && map.parityMin !== undefined)) return 0;
    return likely.includes(peer) ? 1 : 2;
  };
  const candidates = [...new Set([...placement.replicas, ...(placement.previous ?? [])])];
  return candidates.sort((a, b) => rank(a) - rank(b) || load.of(a) - load.of(b));
}
