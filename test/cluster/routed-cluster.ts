/** Starts a cluster whose hosts have networks of their own. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type LocalCluster, LocalPeer, until } from '../demo/local-cluster.ts';
import type { RoutedNetwork } from './routed-network.ts';

/** The first port of each peer. */
export const PORT = 7400;

/** Gives an empty cluster three peers with mounts, on the first three hosts of a network. For `detached`, see LocalClusterOptions. */
export async function startOnNetwork(
  cluster: LocalCluster,
  network: RoutedNetwork,
  { detached = false } = {},
): Promise<void> {
  for (const host of [1, 2, 3]) {
    const peer = new LocalPeer(cluster.root, host, { port: PORT, discovery: false, detached });
    peer.through = network.commandOf(host);
    cluster.peers.push(peer);
    const place = ['--name', peer.name, '--address', network.addressOf(host)];
    if (host === 1) {
      const made = await peer.holdfast('--json', 'init', ...place);
      cluster.token = (JSON.parse(made) as { tokens: { node: string } }).tokens.node;
    } else await peer.holdfast('join', cluster.token, '--peer', network.addressOf(1), ...place);
    peer.startNode();
    await until(`peer ${peer.name}`, () => hasLogged(cluster, peer, 'peer.started'));
  }
  await cluster.untilThreeMembers();
  await cluster.untilSettled();
  await Promise.all(cluster.peers.map((peer) => peer.startMount()));
}

/** Whether the log of a peer has an event. */
export function hasLogged(cluster: LocalCluster, { name }: LocalPeer, event: string): boolean {
  const log = readFileSync(join(cluster.root, name, 'node.log'), { encoding: 'utf8', flag: 'a+' });
  return log.includes(`"${event}"`);
}
