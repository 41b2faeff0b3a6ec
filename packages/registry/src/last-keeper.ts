/** Finds out whether a peer is the last one with some data, because others have not fetched their copies yet. */
import type { PeerNumber, PeerRecord } from '@holdfast/protocol';
import type { RegistryRecords, StoredPartition, StoredPeer } from './records.ts';

/** Others stopped waiting for the data of one that is out, unless it is drained: it may still have all of it. */
export function isGivenUp({ state, isDrained }: PeerRecord): boolean {
  return state === 'out' && isDrained !== true;
}

/** Values of `replicas`: a volume with one of them may have data that is on this peer alone. */
export function lastKeeperOf(records: RegistryRecords, peer: PeerNumber): readonly number[] {
  const noted = records.peers.get(peer)?.lastKeeperOf ?? [];
  const counts = new Set(records.volumes.values().map(({ record }) => record.policy.replicas));
  const isOther = (one: PeerNumber): boolean => one !== peer && records.peers.has(one);
  const isLast = ({ settledOn, replicas, synced }: StoredPartition, count: number): boolean => {
    const before = settledOn?.slice(0, count);
    if (before?.includes(peer) !== true || before.some(isOther)) return false;
    return !replicas.slice(0, count).some((one) => isOther(one) && synced?.includes(one));
  };
  const found = [...counts].filter((count) => records.partitions.some((one) => isLast(one, count)));
  return [...new Set([...noted, ...found])].sort((a, b) => a - b);
}

/** Stores a peer's new state. Partitions settle without one that is given up, so what it alone has is noted before that. */
export function putPeerState(records: RegistryRecords, peer: StoredPeer, record: PeerRecord): void {
  const { lastKeeperOf: _, ...rest } = peer;
  const counts = isGivenUp(record) ? lastKeeperOf(records, record.number) : [];
  records.putPeer({ ...rest, record, ...(counts.length > 0 && { lastKeeperOf: counts }) });
}
