/**
 * Gives a mount's own host a copy of each chunk that it writes, as HDFS does, since most chunks are read where they were written.
 * The writer only chooses among partitions, so zones and weights hold as ever.
 */
import type { PeerNumber } from '@holdfast/protocol';

/**
 * A peer is crowded when it has used this part of the space that an average peer still has, beyond that average. Writers then
 * avoid it, so it is not full before the others are.
 */
const LEAD_MAX = 1 / 3;
/** Milliseconds for which a crowded peer is avoided. Then it gets a chunk again, and its answer tells how full it is now. */
const AVOIDED_MS = 60_000;

/** How well some peers suit a new chunk; more is better. */
const FIT = { crowded: 0, remote: 1, local: 2 } as const;

/** Rates the replicas of a partition. `best` is the most that any can get. */
interface Rating {
  readonly best: number;
  readonly of: (replicas: readonly PeerNumber[]) => number;
}

/** What one writer has heard of how full the peers are. */
export class Locality {
  readonly #peers = new Map<PeerNumber, { readonly usedPart: number; readonly atMs: number }>();

  /** `usedPart` is between 0 and 1. */
  told(peer: PeerNumber, usedPart: number, nowMs: number): void {
    this.#peers.set(peer, { usedPart, atMs: nowMs });
  }

  /** `up` are the peers that take chunks, and `own` is the one that is to get a copy. */
  rating(up: ReadonlySet<PeerNumber>, own: PeerNumber | undefined, nowMs: number): Rating {
    const known = [...this.#peers].filter(([peer]) => up.has(peer));
    const sum = known.reduce((total, [, { usedPart }]) => total + usedPart, 0);
    const crowded = known.filter(([, { usedPart }]) => {
      const others = known.length > 1 ? (sum - usedPart) / (known.length - 1) : usedPart;
      return usedPart > others + LEAD_MAX * (1 - others);
    });
    const avoided = crowded.filter(([, { atMs }]) => nowMs - atMs < AVOIDED_MS);
    const isWanted = own !== undefined && up.has(own) && crowded.every(([peer]) => peer !== own);
    return {
      best: isWanted ? FIT.local : FIT.remote,
      of: (replicas) => {
        if (avoided.some(([peer]) => replicas.includes(peer))) return FIT.crowded;
        return isWanted && replicas.includes(own) ? FIT.local : FIT.remote;
      },
    };
  }
}
