/** What a map asks of one peer: which partitions it holds, and whom to compare each with. */
import type {
  ClusterMap,
  PartitionId,
  PartitionPlacement,
  PeerNumber,
  PeerRecord,
} from '@holdfast/protocol';

/** A partition that this peer is to hold. */
export interface Holding {
  readonly partition: PartitionId;
  /**
   * This peer's index among the replicas. Chunks with that many copies or fewer belong elsewhere.
   */
  readonly place: number;
  /** Other peers that may hold its chunks: its current replicas, then the previous ones. */
  readonly others: readonly PeerNumber[];
  /** Present while it moves. */
  readonly move?: Move;
}

/** A partition on its way to new replicas. */
export interface Move {
  /** Identifies the move. It changes if the partition moves again. */
  readonly signature: string;
  /** The peers that this one must compare with before it may report that it has everything. */
  readonly from: readonly PeerNumber[];
}

/** All that a map asks of a peer. */
export interface Holdings {
  readonly map: ClusterMap;
  readonly held: ReadonlyMap<PartitionId, Holding>;
  /** By other peer: the partitions to compare with it. */
  readonly shared: ReadonlyMap<PeerNumber, readonly PartitionId[]>;
}

/** Derives one peer's holdings from a map. */
export function holdingsOf(map: ClusterMap, self: PeerNumber): Holdings {
  const held = new Map<PartitionId, Holding>();
  const shared = new Map<PeerNumber, PartitionId[]>();
  const peers = new Map(map.peers.map((peer) => [peer.number, peer]));
  // In a small cluster, thousands of partitions are placed alike.
  const alike = new Map<string, Omit<Holding, 'partition'>>();
  for (const [index, placement] of map.partitions.entries()) {
    if (!placement.replicas.includes(self)) continue;
    const partition = index as PartitionId;
    const signature = `${placement.replicas.join()}/${placement.previous?.join() ?? '-'}`;
    const holding = alike.getOrInsertComputed(signature, () =>
      holdingOf(signature, placement, self, peers),
    );
    held.set(partition, { partition, ...holding });
    for (const other of holding.others) {
      const partitions = shared.get(other);
      if (partitions === undefined) shared.set(other, [partition]);
      else partitions.push(partition);
    }
  }
  return { map, held, shared };
}

function holdingOf(
  signature: string,
  { replicas, previous }: PartitionPlacement,
  self: PeerNumber,
  peers: ReadonlyMap<PeerNumber, PeerRecord>,
): Omit<Holding, 'partition'> {
  const isOther = (peer: PeerNumber): boolean => peer !== self && peers.has(peer);
  const others = [...new Set([...replicas, ...(previous ?? [])])].filter(isOther);
  const place = replicas.indexOf(self);
  if (previous === undefined) return { place, others };
  const from = previous.filter((peer) => isOther(peer) && isAwaited(peers.get(peer)));
  return { place, others, move: { signature, from } };
}

/**
 * A peer that is out is not waited for, but one that is merely down is: it may have the only copy.
 * So may a peer that was stopped while it was drained, which is waited for until it is back or
 * removed.
 */
function isAwaited(peer: PeerRecord | undefined): boolean {
  return peer?.state !== 'out' || peer.isDrained === true;
}

/** Whether a chunk with this many copies (0: on every replica) belongs at this replica's place. */
export function isFor(place: number, copies: number): boolean {
  return copies === 0 || place < copies;
}

/** Whether a map lists a peer as a current or previous replica of a partition. */
export function isNamed(map: ClusterMap, partition: PartitionId, peer: PeerNumber): boolean {
  const placement = map.partitions[partition];
  // A map without the partition proves nothing, so nothing may be dropped.
  if (placement === undefined) return true;
  return placement.replicas.includes(peer) || placement.previous?.includes(peer) === true;
}

/** Whether the map requires a peer to keep a chunk with this many copies. True in doubt. */
export function isKept(
  map: ClusterMap,
  partition: PartitionId,
  peer: PeerNumber,
  copies: number,
): boolean {
  const placement = map.partitions[partition];
  if (placement === undefined) return true;
  const place = placement.replicas.indexOf(peer);
  if (placement.previous !== undefined) return isNamed(map, partition, peer);
  return place >= 0 && isFor(place, copies);
}

/** How many of the peers that had a partition no longer run. Not by the replicas of one that moves: the new ones have nothing yet. */
export function lostHolders({ map }: Holdings, partition: PartitionId): number {
  const { replicas = [], previous = replicas } = map.partitions[partition] ?? {};
  return previous.filter((peer) => !isRunning(map, peer)).length;
}

/**
 * Sorts partitions for repair. Those that have lost most holders come first, and then those with the fewest peers to fetch from,
 * since they are closest to being lost.
 */
export function mostEndangeredFirst(
  holdings: Holdings,
  partitions: Iterable<PartitionId>,
): PartitionId[] {
  const { map, held } = holdings;
  return Array.from(partitions, (partition) => ({
    partition,
    lost: lostHolders(holdings, partition),
    sources: held.get(partition)?.others.filter((peer) => isRunning(map, peer)).length ?? 0,
  }))
    .sort((a, b) => b.lost - a.lost || a.sources - b.sources || a.partition - b.partition)
    .map(({ partition }) => partition);
}

function isRunning({ peers }: ClusterMap, peer: PeerNumber): boolean {
  const state = peers.find(({ number }) => number === peer)?.state;
  return state === 'up' || state === 'draining';
}
