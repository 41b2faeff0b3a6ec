import { type ClusterMap, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { RPC, RpcClient } from '@holdfast/rpc';
import { WireClient } from '@holdfast/wire';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { eventually, TestCluster } from '../testing/peers.ts';
import { readIdentity } from './identity.ts';

// Peers that are up must not pass for silent when the machine is busy.
const flags = { 'down-after': '15s' };
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.begin(flags);
  for (const name of ['n2', 'n3']) {
    await cluster.join(name);
    await cluster.start(name, flags);
  }
});
afterAll(() => cluster?.close());

const mapOn = (name: string): ClusterMap | undefined => cluster.peer(name).core.map.current;
const votersOn = (name: string): readonly string[] => {
  const { raft } = cluster.peer(name).core;
  return raft
    .shards()
    .map(
      (shard) =>
        `${raft.leaderOf(shard) === 0 ? '?' : ''}${raft.status(shard)?.membership.voters.join()}`,
    );
};

describe('a cluster that grows', () => {
  it('has three voters in every shard by itself, and the same map everywhere', async () => {
    for (const name of ['n1', 'n2', 'n3']) {
      await eventually(
        `three voters, seen by ${name}`,
        () => votersOn(name).join(';') === '1,2,3;1,2,3;1,2,3',
      );
    }
    await eventually(
      'one epoch',
      () => new Set(['n1', 'n2', 'n3'].map((name) => mapOn(name)?.epoch)).size === 1,
    );
    expect(mapOn('n3')).toEqual(mapOn('n1'));
  });

  it('makes volumes through any peer, wherever the leaders are', async () => {
    const made = await Promise.all(
      ['n1', 'n2', 'n3'].map((name) => cluster.peer(name).core.volumes.create(`by-${name}`, {})),
    );
    expect(made.map((volume) => volume.state)).toEqual(['ready', 'ready', 'ready']);
    const { volumes } = await cluster.peer('n3').core.registry.view({ view: 'volumes' });
    expect(volumes.map((volume) => volume.name).sort()).toEqual(['by-n1', 'by-n2', 'by-n3']);
    await cluster.peer('n2').core.volumes.remove('by-n1', false);
    expect(
      (await cluster.peer('n1').core.registry.view({ view: 'volume', name: 'by-n1' })).volume,
    ).toBeUndefined();
  });

  it('shows a change of the map at once on the peer that was asked for it', async () => {
    for (const name of ['n1', 'n2', 'n3']) {
      for (const digit of ['4', '5', '6', '7']) {
        const serial = `${digit}${name.slice(1)}`.padEnd(32, '0');
        await cluster.peer(name).core.registry.changeMap({ op: 'revoke-certificate', serial });
        expect(mapOn(name)?.revoked).toContain(serial);
      }
    }
  });

  it('goes on without its founder: leaders move, a host joins by another peer, clients hear of each map', async () => {
    const { tls, clusterId } = (await readIdentity(cluster.data('n2')))!;
    const address = mapOn('n2')!.peers[1]!.wireAddress;
    let heard = 0;
    const onNotice = (method: string, header: unknown): void => {
      if (method === 'map.epoch') heard = (header as { epoch: number }).epoch;
    };
    const wire = new WireClient({ tls, clusterId, address, connectTimeoutMs: 2_000, onNotice });
    await wire.call('registry.map', { sinceEpoch: 0 }, { deadlineMs: 5_000 });
    await cluster.stop('n1');
    const peer = mapOn('n2')!.peers[1]!.grpcAddress;
    const joined = await cluster.join('n4', { peer });
    expect(joined).toMatchObject({ number: 4, already: false });
    await cluster.start('n4', flags);
    for (const name of ['n2', 'n3', 'n4']) {
      await eventually(`n1 down and n4 up, seen by ${name}`, () => {
        const states = mapOn(name)
          ?.peers.map((peer) => peer.state)
          .join();
        return states === 'down,up,up,up';
      });
    }
    await eventually('the notice of the newest map', () => heard === mapOn('n2')?.epoch);
    await wire.close();
  });

  it('replaces a peer that is removed, and lets it in no more', async () => {
    const revokedBefore = mapOn('n3')!.revoked.length;
    await cluster
      .peer('n3')
      .core.registry.execute({ op: 'remove-peer', peer: 1 as PeerNumber, force: false });
    for (const name of ['n2', 'n3', 'n4']) {
      await eventually(
        `n4 in the place of n1, seen by ${name}`,
        () => votersOn(name).join(';') === '2,3,4;2,3,4;2,3,4',
      );
    }
    expect(mapOn('n4')?.revoked).toHaveLength(revokedBefore + 1);
    const { tls, clusterId } = (await readIdentity(cluster.data('n1')))!;
    for (const { grpcAddress } of mapOn('n4')!.peers) {
      const rpc = new RpcClient({ address: grpcAddress, clusterId, tls });
      await expect(rpc.call(RPC.map, { sinceEpoch: 0 })).rejects.toMatchObject({
        code: 'FORBIDDEN',
      });
      rpc.close();
    }
    const status = await cluster.peer('n4').core.registry.view({ view: 'volumes' });
    expect(status.volumes).toHaveLength(2);
  });

  it('leaves a leader that has removed itself its log, so that it never votes for an older one', async () => {
    await cluster.join('n5', { peer: mapOn('n2')!.peers[0]!.grpcAddress });
    await cluster.start('n5', flags);
    await eventually('n5 up', () => mapOn('n5')?.peers.at(-1)?.state === 'up');
    const cores = ['n2', 'n3', 'n4'].map((name) => cluster.peer(name).core);
    const { self, raft, registry, groups } =
      cores.find((core) => core.registry.isLeader) ?? cores[0]!;
    const { commit } = raft.status(SYSTEM_SHARD)!;
    const members = ([2, 3, 4, 5] as PeerNumber[]).filter((peer) => peer !== self);
    await registry.execute({ op: 'set-shard-members', shard: SYSTEM_SHARD, members });
    await eventually(
      'n5 in its place',
      () => votersOn('n5')[0] === members.join() && !registry.isLeader,
    );
    await groups.reconcile();
    expect(raft.status(SYSTEM_SHARD)?.commit).toBeGreaterThanOrEqual(commit);
  });
});

it('two peers both vote, until one is drained', async () => {
  const pair = await TestCluster.begin(flags);
  onTestFinished(() => pair.close());
  await pair.join('n2');
  const { peer } = await pair.start('n2', flags);
  const { raft, registry, volumes } = pair.peer('n1').core;
  const untilVoters = (wanted: string): Promise<void> =>
    eventually(`the voters ${wanted}`, () =>
      raft.shards().every((shard) => {
        const status = raft.status(shard);
        return status?.isMembershipSettled && status.membership.voters.join() === wanted;
      }),
    );
  await untilVoters('1,2');
  await registry.execute({ op: 'drain-peer', peer, force: true });
  await untilVoters('1');
  await pair.stop('n2');
  expect(await volumes.create('alone', {})).toMatchObject({ state: 'ready' });
});
