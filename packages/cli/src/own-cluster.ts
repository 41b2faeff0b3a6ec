/** Tells the commands about backups, which also work without a cluster, what this host's volumes are called now. */
import { describeFailure } from '@holdfast/protocol';
import { askingCluster } from '@holdfast/volume-jobs/backup/choose-backup';
import type { AskingCluster } from '@holdfast/volume-jobs/backup/present-names';
import { ownClusterId } from '@holdfast/volume-jobs/this-host';
import type { CommandContext } from './context.ts';

/** Milliseconds for which a command that can do without the cluster waits for it. */
const WAIT_MS = 10_000;

/**
 * Undefined on a host of no cluster. `isSilent`: it does not answer, so it has no volumes here, and the user is told. With `isNeeded`
 * that throws the outage, after the usual wait.
 */
export async function ownCluster(
  { dataDirectory, output }: CommandContext,
  { isNeeded = false } = {},
): Promise<(AskingCluster & { readonly isSilent?: true }) | undefined> {
  const clusterId = await ownClusterId(dataDirectory);
  if (clusterId === undefined) return undefined;
  const { ClusterClient } = await import('@holdfast/client');
  const client = await ClusterClient.create({ dataDirectory });
  try {
    return await askingCluster(client, isNeeded ? undefined : AbortSignal.timeout(WAIT_MS));
  } catch (error) {
    if (isNeeded) throw error;
    output.progress(
      `the cluster does not answer, so volumes go by the last names that the repository knows (${describeFailure(error)})`,
    );
    return { clusterId, volumes: [], isSilent: true };
  } finally {
    await client.close();
  }
}
