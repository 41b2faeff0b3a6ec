// @module-tag long
/** A peer that reaches the others, but that they cannot reach. Each host has a network of its own. */
import { mkdtempSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LocalCluster, type LocalPeer, until } from '../demo/local-cluster.ts';
import { hasLogged, PORT, startOnNetwork } from './routed-cluster.ts';
import { RoutedNetwork } from './routed-network.ts';

const SHARDS = [0, 1, 2];

/** Three peers with mounts, each of which leads a shard; and a volume in each volume shard. */
async function start(): Promise<{ cluster: LocalCluster; network: RoutedNetwork }> {
  const network = await RoutedNetwork.make(3);
  const cluster = new LocalCluster(mkdtempSync('/var/tmp/holdfast-'), { peers: 3 });
  onTestFinished(() => cluster.close().finally(() => network.close()));
  await startOnNetwork(cluster, network);
  for (const name of ['v', 'w']) await cluster.volume(name);
  await untilSpread(cluster);
  return { cluster, network };
}

/** The leader of each shard as a peer knows it, by number; 0 for none. */
function leadersAt(peer: LocalPeer): Promise<number[]> {
  return Promise.all(SHARDS.map((shard) => peer.metric(`holdfast_shard_leader{shard="${shard}"}`)));
}

function untilSpread(cluster: LocalCluster): Promise<void> {
  return until('a shard for each peer', async () => {
    return (await leadersAt(cluster.peer(0))).toSorted((a, b) => a - b).join() === '1,2,3';
  });
}

function untilLedByOthers(witness: LocalPeer, number: number): Promise<void> {
  return until(`leaders other than peer ${number}`, async () =>
    (await leadersAt(witness)).every((leader) => leader !== 0 && leader !== number),
  );
}

/** A command works, and what one host writes into each volume the other reads. */
async function expectWork(one: LocalPeer, other: LocalPeer, name: string): Promise<void> {
  await one.holdfast('volume', 'create', name);
  const bytes = Buffer.alloc(2 ** 20, name);
  for (const volume of ['v', 'w', name]) {
    await writeFile(join(one.mountPath, volume, name), bytes, { flush: true });
    expect((await readFile(join(other.mountPath, volume, name))).equals(bytes)).toBe(true);
  }
}

function split(cluster: LocalCluster, number: number): [LocalPeer, LocalPeer, LocalPeer] {
  const peer = cluster.peer(number - 1);
  return [peer, ...cluster.peers.filter((one) => one !== peer)] as ReturnType<typeof split>;
}

it('a leader behind a firewall hands over, and leads again when the firewall is open', async () => {
  const { cluster, network } = await start();
  const [number = 0] = await leadersAt(cluster.peer(0));
  const [walled, one, other] = split(cluster, number);
  const ports = `to ${network.addressOf(number)} ipproto tcp dport`;
  // Raft goes on undisturbed, so there is no election that the peer might lose.
  const openSecond = await network.drop(`${ports} ${PORT + 1}`);
  await untilLedByOthers(one, number);
  await expectWork(one, other, 'second-port');

  const openFirst = await network.drop(`${ports} ${PORT}`);
  await untilLedByOthers(one, number);
  await expectWork(other, one, 'both-ports');
  await expectWork(walled, one, 'from-behind');
  expect(await leadersAt(one)).not.toContain(number);

  await Promise.all([openFirst(), openSecond()]);
  await untilSpread(cluster);
  expect(hasLogged(cluster, walled, 'peer.reachable')).toBe(true);
  for (const peer of [one, other]) expect(hasLogged(cluster, peer, 'peer.unreachable')).toBe(false);
});

it('a leader whose link drops large packets hands over, and the status names the cause', async () => {
  const { cluster, network } = await start();
  const [, number = 0] = await leadersAt(cluster.peer(0));
  const [narrow, one, other] = split(cluster, number);
  // Nothing is written yet: a large entry would stop Raft's connection, and bring on an election.
  const mend = await network.dropLarge(number);
  await until('a hand-over', () => hasLogged(cluster, narrow, 'peer.unreachable'), 60_000);
  await untilLedByOthers(one, number);
  // The status gives its probes little time, and names no cause that it is not sure of.
  await expect
    .poll(async () => (await one.status()).reasons.filter(({ code }) => code === 'packets.dropped'))
    .toEqual([expect.objectContaining({ message: expect.stringContaining(`'${narrow.name}'`) })]);
  await expectWork(one, other, 'narrow');

  await mend();
  await untilSpread(cluster);
  await expectWork(narrow, one, 'mended');
  for (const peer of [one, other]) expect(hasLogged(cluster, peer, 'peer.unreachable')).toBe(false);
});

it('a peer behind a firewall hears of one with a lower number that has started again', async () => {
  const { cluster, network } = await start();
  const [walled, one, other] = split(cluster, 3);
  await network.drop(`to ${network.addressOf(3)} ipproto tcp dport ${PORT}`);
  await untilLedByOthers(one, 3);
  await one.stopNode();
  one.startNode();
  await until('the first peer leads a shard', async () => {
    return (await leadersAt(other)).includes(1);
  });
  await until(
    'the same leaders behind the firewall',
    async () => (await leadersAt(walled)).join() === (await leadersAt(other)).join(),
    60_000,
  );
});

it.each([
  ['nobody', '10.78.9.9'],
  ['another peer', '10.78.2.2'],
])('a leader of all shards that has the address of %s hands them over', async (_, address) => {
  const { cluster } = await start();
  const [wrong, one, other] = split(cluster, 1);
  // Only the first peer has the whole log, and so wins each election.
  await one.stopNode();
  await expectWork(wrong, other, 'before');
  await other.stopNode();
  await wrong.stopNode();
  wrong.startNode({ HOLDFAST_ADDRESS: address });
  one.startNode();
  await until('the first peer leads all', async () => {
    return (await leadersAt(wrong).catch(() => [])).join() === '1,1,1';
  });
  other.startNode();

  await untilLedByOthers(wrong, 1);
  await until('all peers up', async () => {
    return (await wrong.status()).nodes.every(({ state }) => state === 'up');
  });
  await expectWork(one, other, 'after');
  expect(await leadersAt(one)).not.toContain(1);
});
