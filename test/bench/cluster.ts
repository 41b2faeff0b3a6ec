import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';

/** Starts a cluster for as long as it is measured. */
export async function withCluster<T>(
  peers: number,
  measure: (cluster: LocalCluster) => Promise<T>,
): Promise<T> {
  const cluster = await startLocalCluster({ peers, discovery: true, report: console.error });
  try {
    if (peers >= 3) await cluster.untilSettled();
    return await measure(cluster);
  } finally {
    await cluster.close();
  }
}
