import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';

/** Starts a cluster for as long as it is measured. `start`: that of another working copy, to run its code. */
export async function withCluster<T>(
  peers: number,
  measure: (cluster: LocalCluster) => Promise<T>,
  start = startLocalCluster,
): Promise<T> {
  const cluster = await start({ peers, discovery: true, report: console.error });
  try {
    if (peers >= 3) await cluster.untilSettled();
    return await measure(cluster);
  } finally {
    await cluster.close();
  }
}
