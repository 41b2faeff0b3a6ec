/** Finds out whether a peer is the last one with some data, because others have not fetched their copies yet. */
import type { PeerNumber, PeerRecord } from '@holdfast/protocol';
import type { RegistryRecords, StoredPartition, StoredPeer } from './records.ts';

/** Others stopped waiting for the data of one that is out, unless it is drained: it may still have all of it. */
export function isGivenUp({ state, isDrained }: PeerRecord): boolean {
  return state === 'out' && isDrained !== true;
}

/**
 * Values of `replicas`. A volume with one of them may have data that lacks copies, and that others can only get from this
 * peer. For data with all its copies it is enough to count the peers that are away.
 */
export function lastKeeperOf(records: RegistryRecords, peer: PeerNumber): readonly number[] {
  const noted = records.peers.get(peer)?.lastKeeperOf ?? [];
  const counts = new Set(records.volumes.values().map(({ record }) => record.policy.replicas));
  const isOther = (one: PeerNumber): boolean => {
    const other = records.peers.get(one)?.record;
    return one !== peer && other !== undefined && !isGivenUp(other);
  };
  const isLast = (
    { settledOn = [], replicas, synced }: StoredPartition,
    count: number,
  ): boolean => {
    const before = settledOn.slice(0, count).filter((one) => records.peers.has(one));
    if (before.length === count || !before.includes(peer) || before.some(isOther)) return false;
    return !replicas.slice(0, count).some((one) => isOther(one) && synced?.includes(one));
  };
  const found = [...counts].filter((count) => records.partitions.some((one) => isLast(one, count)));
  return [...new Set([...noted, ...found])].sort((a, b) => a - b);
}

/** Stores a peer's new state. Partitions settle without one that is given up, so what it alone has is noted before that. */
export function putPeerState(records: RegistryRecords, peer: StoredPeer, record: PeerRecord): void {
  const counts = isGivenUp(record) ? lastKeeperOf(records, record.number) : [];
  records.putPeer({ ...peer, record, ...(counts.length > 0 && { lastKeeperOf: counts }) });
}

/** Has all partitions wait again for last keepers that are back. To be called in a new epoch. */
export function awaitLastKeepers(records: RegistryRecords): void {
  const back = [...records.peers.values()].filter(
    (peer) => peer.lastKeeperOf !== undefined && peer.record.state === 'up',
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
