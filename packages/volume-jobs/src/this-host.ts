/** Connects commands to the cluster that this host belongs to. */
import type { ClusterClient } from '@holdfast/client';

/** Bytes of chunks that a command keeps: it reads what it reads once, four files beside each other. */
const CACHE_BYTES = 64 * 2 ** 20;

/**
 * Connects a command to the cluster that this host belongs to. It waits an outage out only once, unless it `triesAgain`
 * after a call has failed.
 */
export async function connectToCluster(
  dataDirectory: string,
  { triesAgain = false } = {},
): Promise<ClusterClient> {
  // Most commands ask the local peer only, and do not wait for this to load.
  const { ClusterClient } = await import('@holdfast/client');
  const client = await ClusterClient.connect({ dataDirectory, cacheBytes: CACHE_BYTES });
  if (!triesAgain) client.cluster.shareWaits();
  return client;
}

/** The id of this host's cluster, for commands that also work without one. Undefined when it cannot be read. */
export async function ownClusterId(dataDirectory: string): Promise<string | undefined> {
  const { loadIdentity } = await import('@holdfast/client/identity');
  return (await loadIdentity(dataDirectory).catch(() => undefined))?.clusterId;
}
