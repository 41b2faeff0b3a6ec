/** Holdfast in a comparison: three peers, and a volume of each type. */
import { chmodSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { startOnNetwork } from '../../cluster/routed-cluster.ts';
import { RoutedNetwork } from '../../cluster/routed-network.ts';
import { LocalCluster, startLocalCluster } from '../../demo/local-cluster.ts';
import { attachBlockVolume } from '../block-volume.ts';
import type { Shared } from '../two-hosts.ts';

/** Ends what was started, the last first. */
export type Endings = (() => Promise<void>)[];

/** Where a system is measured. */
export interface Directories {
  readonly here: string;
  readonly shared?: Shared | undefined;
}

/**
 * Resolves with the directories of each type of volume, and the cluster's processes. With `megabits`, each host has a link of
 * so many Mbit/s. `start`: that of another working copy, to run its code.
 */
export async function startHoldfast(
  endings: Endings,
  megabits: number | undefined,
  start = startLocalCluster,
): Promise<{ directories: Readonly<Record<string, Directories>>; pids: readonly number[] }> {
  const cluster = await (megabits === undefined
    ? onLoopback(endings, start)
    : onLinks(endings, megabits));
  const directories = {
    file: {
      here: await cluster.volume('bench'),
      // Another volume, since one on which PostgreSQL has run is refused to a second host.
      shared: [await cluster.volume('shared'), join(cluster.peer(1).mountPath, 'shared')] as const,
    },
    block: { here: await attachBlockVolume(cluster.peer(0), 'block') },
  };
  endings.push(async () => {
    await cluster.peer(0).holdfast('volume', 'detach', 'block');
  });
  const pids = await Promise.all(
    cluster.peers.map(async (peer) => [await peer.mountDaemonPid(), peer.nodePid ?? 0]),
  );
  return { directories, pids: pids.flat() };
}

async function onLoopback(
  endings: Endings,
  start: typeof startLocalCluster,
): Promise<LocalCluster> {
  const cluster = await start({
    peers: 3,
    discovery: true,
    detached: true, // or a workload would wait for peers that Ctrl-C has ended
    report: console.error,
  });
  endings.push(() => cluster.close());
  await cluster.untilSettled();
  return cluster;
}

async function onLinks(endings: Endings, megabits: number): Promise<LocalCluster> {
  const network = await RoutedNetwork.make(3);
  const cluster = new LocalCluster(mkdtempSync('/var/tmp/holdfast-'), { peers: 3 });
  chmodSync(cluster.root, 0o755); // PostgreSQL runs as another user
  endings.push(() => cluster.close().finally(() => network.close()));
  await startOnNetwork(cluster, network, { detached: true });
  for (const host of [1, 2, 3]) await network.limit(host, megabits);
  return cluster;
}
