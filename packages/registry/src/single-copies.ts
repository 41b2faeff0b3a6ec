/** Remembers that chunks may have one copy only, because a peer took them alone while a witness kept the quorum. */
import {
  hasPeerFailed,
  hasWitness,
  levelOf,
  lonePeer,
  type PeerRecord,
  takesData,
} from '@holdfast/protocol';
import type { RegistryRecords } from './records.ts';

/**
 * If a peer is back that was down while another may have written alone, all its partitions count as moving to it. They settle
 * when it has fetched everything, and until then the others are their last keepers. A peer that was out needs none of this, since
 * its partitions really move. To be called in a new epoch; `before` are the peers of the previous one.
 */
export function awaitSecondCopies(records: RegistryRecords, before: readonly PeerRecord[]): void {
  if (!hasWitness(before) || before.filter(takesData).length > 1) return;
  const back = before.find(({ number, state }) => {
    const now = records.peers.get(number)?.record;
    return state === 'down' && now !== undefined && takesData(now);
  });
  if (back === undefined) return;
  const { epoch } = records.present;
  for (const [index, partition] of records.partitions.entries()) {
    const { replicas } = partition;
    const others = replicas.filter((peer) => peer !== back.number);
    if (others.length === 0 || others.length === replicas.length) continue;
    // If it was not settled, the peer that is back may have single copies too.
    const previous = [...new Set([...(partition.previous ?? []), ...others])];
    const settledOn = partition.settledOn ?? others;
    records.putPartition(index, { replicas, previous, movedAt: epoch, synced: [], settledOn });
  }
  records.forgetMap();
}

/**
 * Sets and clears ClusterMap.singleSince. An outage lasts through all comings and goings of peers until the partitions have
 * settled, because no state in between is whole on two of them. To be called last in a new epoch.
 */
export function noteOutage(records: RegistryRecords): void {
  const { singleSince, ...cluster } = records.present;
  if (levelOf(cluster) < 4) return;
  const peers = [...records.peers.values()].map(({ record }) => record);
  if (singleSince === undefined) {
    if (lonePeer(peers) === undefined) return;
    records.setCluster({ singleSince: cluster.epoch });
  } else {
    if (peers.filter(takesData).length < 2 && peers.some(hasPeerFailed)) return;
    if (records.partitions.some(({ previous }) => previous !== undefined)) return;
    records.cluster = cluster;
    records.setCluster({});
  }
  records.forgetMap();
}
