/** Finds the partitions in which this peer and another one differ. */
import type { CopiesDigest, Digest, PeerStore } from '@holdfast/chunk-store';
import type { PartitionId, PeerNumber } from '@holdfast/protocol';
import { type Holding, type Holdings, isFor } from '../holdings.ts';
import type { Settlement } from '../rebalance/settlement.ts';
import type { ToldDigest } from './peer-digests.ts';

/** The digests that peers reported for their partitions: see PeerDigests. */
export interface DigestSource {
  hasAnswered(peer: PeerNumber): boolean;
  epochOf(peer: PeerNumber): number;
  of(peer: PeerNumber, partition: PartitionId): ToldDigest;
}

type OwnDigests = Pick<PeerStore['digests'], 'of' | 'byCopies'>;

/** A partition of which some peers may have more than this one. */
export interface Difference {
  readonly holding: Holding;
  readonly peers: readonly PeerNumber[];
  /** The number of chunks missing here, estimated from the counts alone. */
  readonly estimate: number;
}

/**
 * Compares digests. Sometimes a difference is listed and yields nothing to fetch, because the other
 * peer lags or keeps freed chunks. That is remembered until either digest changes, or this peer's
 * place does: a peer that moves up must fetch chunks that it skipped before.
 */
export class ReplicaComparison {
  readonly #own: OwnDigests;
  readonly #settlement: Settlement;
  /** By partition and peer: the place and the two digests of a listing that found nothing missing. */
  readonly #fruitless = new Map<PartitionId, Map<PeerNumber, string>>();
  /**
   * By peer: partitions that have moved, and were not compared in full since. A peer that was out
   * only learns what was freed through a listing, and the move does not wait for that.
   */
  readonly #moved = new Map<PeerNumber, Set<PartitionId>>();

  constructor(own: OwnDigests, settlement: Settlement) {
    this.#own = own;
    this.#settlement = settlement;
  }

  /** Compares all partitions shared with peers that replied. Matches count towards settlement. */
  differences(holdings: Holdings, source: DigestSource): Map<PartitionId, Difference> {
    this.#prune(holdings);
    this.#noteMoves(holdings);
    const found = new Map<PartitionId, Difference>();
    for (const [peer, partitions] of holdings.shared) {
      if (!source.hasAnswered(peer)) continue;
      for (const partition of partitions) {
        const holding = holdings.held.get(partition);
        if (holding === undefined) continue;
        const own = this.#own.of(partition);
        const theirs = source.of(peer, partition);
        if (this.#agree(holding, peer, own, theirs)) {
          this.#complete(holding, peer, holdings, source);
          continue;
        }
        const known = found.get(partition);
        found.set(partition, {
          holding,
          peers: [...(known?.peers ?? []), peer],
          estimate: Math.max(known?.estimate ?? 0, countFor(holding.place, theirs) - own.count),
        });
      }
    }
    return found;
  }

  /** Records that a listing, requested after the peer's digest, has nothing left to fetch. */
  exhausted(holding: Holding, peer: PeerNumber, holdings: Holdings, source: DigestSource): void {
    const { partition } = holding;
    const marks = this.#fruitless.get(partition) ?? new Map<PeerNumber, string>();
    marks.set(peer, mark(holding.place, this.#own.of(partition), source.of(peer, partition)));
    this.#fruitless.set(partition, marks);
    this.#complete(holding, peer, holdings, source);
  }

  #complete(holding: Holding, peer: PeerNumber, { map }: Holdings, source: DigestSource): void {
    this.#moved.get(peer)?.delete(holding.partition);
    // A peer with an older map may still accept writes that no longer belong to it.
    if (source.epochOf(peer) >= map.epoch) this.#settlement.complete(holding, peer, map.epoch);
  }

  #agree(holding: Holding, peer: PeerNumber, own: Digest, theirs: ToldDigest): boolean {
    const { partition, place } = holding;
    if (theirs.count === 0 || isSame(own, theirs) || this.#hasItsShare(holding, peer, theirs)) {
      this.#fruitless.get(partition)?.delete(peer);
      return true;
    }
    return this.#fruitless.get(partition)?.get(peer) === mark(place, own, theirs);
  }

  /**
   * Whether the two peers differ only in chunks that have too few copies to be on both. Without
   * this check, each such chunk would cost a listing.
   */
  #hasItsShare({ partition, place }: Holding, peer: PeerNumber, { byCopies }: ToldDigest): boolean {
    if (this.#moved.get(peer)?.has(partition) === true || byCopies === undefined) return false;
    const own = this.#own.byCopies(partition);
    const isHere = (theirs: CopiesDigest): boolean =>
      own.some((digest) => digest.every((number, at) => number === theirs[at]));
    return byCopies.filter(([copies]) => isFor(place, copies)).every(isHere);
  }

  #noteMoves({ held }: Holdings): void {
    for (const { partition, move, others } of held.values()) {
      if (move === undefined) continue;
      for (const peer of others)
        this.#moved.set(peer, (this.#moved.get(peer) ?? new Set<PartitionId>()).add(partition));
    }
  }

  #prune({ held, shared }: Holdings): void {
    for (const peer of this.#moved.keys()) if (!shared.has(peer)) this.#moved.delete(peer);
    for (const [partition, marks] of this.#fruitless) {
      if (marks.size === 0 || !held.has(partition)) this.#fruitless.delete(partition);
    }
  }
}

/** What a comparison found, and with which peers. */
interface Look {
  readonly found: ReadonlyMap<PartitionId, Difference>;
  readonly answered: ReadonlySet<PeerNumber>;
}

/**
 * The differences of a second comparison, without those that arose since the first. Their chunks
 * are usually still in flight from the writer; if not, the next round finds them. A moving
 * partition is never deferred, because the map waits for it.
 */
export function lasting(
  { found, answered }: Look,
  second: ReadonlyMap<PartitionId, Difference>,
): Map<PartitionId, Difference> {
  const isPutOff = ({ holding, peers }: Difference): boolean =>
    holding.move === undefined &&
    !found.has(holding.partition) &&
    peers.every((peer) => answered.has(peer));
  return new Map([...second].filter(([, difference]) => !isPutOff(difference)));
}

/** How many of a digest's chunks belong on the replica at a place. */
function countFor(place: number, { count, byCopies = [] }: ToldDigest): number {
  return byCopies.reduce(
    (left, [copies, chunks]) => (isFor(place, copies) ? left : left - chunks),
    count,
  );
}

function isSame(a: Digest, b: Digest): boolean {
  return a.count === b.count && a.high === b.high && a.low === b.low;
}

function mark(place: number, own: Digest, theirs: Digest): string {
  return [place, own.count, own.high, own.low, theirs.count, theirs.high, theirs.low].join();
}
