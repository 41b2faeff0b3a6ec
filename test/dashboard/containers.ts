/** A local cluster has no Docker. This tells it of containers in the way that a volume driver does. */
import { ClusterClient } from '@holdfast/client';
import { EventOutbox } from '../../packages/history/src/events/outbox.ts';
import type { ContainerUse } from '../../packages/history/src/reports/report.ts';
import { Reporter, routeOfClient } from '../../packages/history/src/reports/reporter.ts';
import type { LocalPeer } from '../demo/local-cluster.ts';

/** Reports them for that peer's host until the result is called. */
export async function reportContainers(
  { dataDirectory }: LocalPeer,
  containers: ContainerUse[],
): Promise<() => Promise<void>> {
  const client = await ClusterClient.connect({ dataDirectory });
  const reporter = new Reporter({
    ...routeOfClient(client.cluster),
    source: 'volume-driver',
    outbox: new EventOutbox(),
    measure: async () => ({ containers }),
  });
  reporter.start();
  return () => reporter.close().then(() => client.close());
}
