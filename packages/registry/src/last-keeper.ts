/** Finds out whether a peer is the last one with some data, because others have not fetched their copies yet. */
import type { PeerNumber, PeerRecord } from '@holdfast/protocol';
import type { RegistryRecords, StoredPartition, StoredPeer } from './records.ts';

/** Others stopped waiting for the data of one that is out, unless it is drained: it may still have all of it. */
export function isGivenUp({ state, isDrained }: PeerRecord): boolean {
  return state === 'out' && isDrained !== true;
}

/**
 * For which values of `replicas` this peer may have the last copy of data that never got all its copies, or has lost some.
 * Data with all its copies is left to whyNeeded, which counts the peers that are away.
 */
export function lastKeeperOf(records: RegistryRecords, peer: PeerNumber): readonly number[] {
  const noted = records.peers.get(peer)?.lastKeeperOf ?? [];
  const found = replicaCounts(records).filter((count) =>
    records.partitions.some(
      (partition) =>
        keepersOf(records, partition, count).length < count &&
        isOnlySource(records, peer, partition, count),
    ),
  );
  return [...new Set([...noted, ...found])].sort((a, b) => a - b);
}

function replicaCounts({ volumes }: RegistryRecords): number[] {
  return [...new Set(volumes.values().map(({ record }) => record.policy.replicas))];
}

/** The peers that had the partition's chunks of `count` copies when it was last in its place, and still exist. */
function keepersOf(
  { peers }: RegistryRecords,
  { replicas, settledOn = replicas }: StoredPartition,
  count: number,
): PeerNumber[] {
  return settledOn.slice(0, count).filter((one) => peers.has(one));
}

/** Whether `peer` has these chunks, and all others that are known to have them are given up. */
function isOnlySource(
  records: RegistryRecords,
  peer: PeerNumber,
  partition: StoredPartition,
  count: number,
): boolean {
  const keepers = keepersOf(records, partition, count);
  if (!keepers.includes(peer)) return false;
  const fetched = partition.replicas
    .slice(0, count)
    .filter((one) => partition.synced?.includes(one));
  return [...keepers, ...fetched].every((one) => {
    const other = records.peers.get(one)?.record;
    return one === peer || other === undefined || isGivenUp(other);
  });
}

/** Stores a peer's new state. Partitions settle without peers that are given up, so what only these have is noted before that. */
export function putPeerState(records: RegistryRecords, peer: StoredPeer, record: PeerRecord): void {
  records.putPeer({ ...peer, record });
  if (!isGivenUp(record)) return;
  const counts = replicaCounts(records);
  for (const one of [...records.peers.values()].filter((known) => isGivenUp(known.record))) {
    const { number } = one.record;
    const isMissed = records.partitions.some((partition) =>
      counts.some((count) => isOnlySource(records, number, partition, count)),
    );
    if (isMissed) records.putPeer({ ...one, lastKeeperOf: lastKeeperOf(records, number) });
  }
}

/** Has all partitions wait again for last keepers that are back. To be called in a new epoch. */
export function awaitLastKeepers(records: RegistryRecords): void {
  const back = [...records.peers.values()].filter(
    (peer) => peer.lastKeeperOf !== undefined && ['up', 'draining'].includes(peer.record.state),
  );
  if (back.length === 0) return;
  const { epoch } = records.present;
  for (const { lastKeeperOf: _, ...peer } of back) records.putPeer(peer);
  const settledOn = back.map(({ record }) => record.number);
  for (const [index, { replicas, previous: before = replicas }] of records.partitions.entries()) {
    const previous = [...new Set([...before, ...settledOn])];
    records.putPartition(index, { replicas, previous, movedAt: epoch, synced: [], settledOn });
  }
  records.forgetMap();
}
