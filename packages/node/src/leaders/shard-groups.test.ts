import { ConsensusCluster } from '@holdfast/consensus/testing/cluster';
import { TallyMachine } from '@holdfast/consensus/testing/tally-machine';
import { type ClusterMap, type PeerNumber, type ShardId, SYSTEM_SHARD } from '@holdfast/protocol';
import { RPC } from '@holdfast/rpc';
import { createLog } from '@holdfast/runtime/create-log';
import { MapCache } from '@holdfast/shard/system/map-cache';
import { Registry, type RegistryOptions } from '@holdfast/shard/system/registry';
import { expect, it, onTestFinished } from 'vitest';
import { ShardGroups } from './shard-groups.ts';

const SHARD = 1 as ShardId;
const [ONE, TWO] = [1, 2] as [PeerNumber, PeerNumber];

/** Peer 9 leads the system shard. */
function mapOf(epoch: number, members: readonly PeerNumber[]): ClusterMap {
  const shards = [
    { shard: SYSTEM_SHARD, members: [9] },
    { shard: SHARD, members },
  ];
  return { epoch, peers: [], shards, partitions: [], revoked: [] } as unknown as ClusterMap;
}

it('does not take the voters of a shard back to those of an old map', async () => {
  const cluster = await ConsensusCluster.start({
    peers: 2,
    shards: [],
    openMachine: TallyMachine.open,
    killMachines: async () => {},
  });
  const raft = cluster.peers.get(ONE)!.driver;
  const map = await MapCache.open(cluster.directoryOf(ONE), () => {});
  onTestFinished(() => map.close().then(() => cluster.stop()));
  let newest = mapOf(2, [ONE, TWO]);
  const call = async (path: string) => (path === RPC.map ? { map: newest } : {});
  const registry = new Registry({
    self: ONE,
    shard: () => undefined,
    map,
    peers: { to: () => ({ call }) },
    stopping: new AbortController().signal,
  } as unknown as RegistryOptions);
  const open = (peer: PeerNumber) => TallyMachine.open(cluster.directoryOf(peer), SHARD);
  const parts = { open: () => open(ONE), close: async () => {} };
  const groups = new ShardGroups({
    self: ONE,
    raft,
    parts,
    map,
    registry,
    log: createLog('silent'),
  });
  const voters = () => raft.status(SHARD)!.membership.voters;
  await groups.open(SHARD, [ONE]);
  await cluster.peers.get(TWO)!.driver.openShard(SHARD, await open(TWO), 'join');
  await cluster.leader(SHARD);
  // As an earlier leader would have, by a map that this peer has not heard of.
  await raft.changeMembers(SHARD, { voters: [ONE, TWO], learners: [] });
  const { lastIndex } = raft.status(SHARD)!;

  map.offer(mapOf(1, [ONE]));
  await groups.reconcile();
  expect(voters()).toEqual([ONE, TWO]);
  await cluster.until(() => map.current === newest);
  await raft.readBarrier(SHARD);
  expect(raft.status(SHARD)!.lastIndex).toBe(lastIndex);

  newest = mapOf(3, [ONE]);
  map.offer(newest);
  await cluster.until(() => groups.reconcile().then(() => voters().length === 1));
  expect(voters()).toEqual([ONE]);
});
