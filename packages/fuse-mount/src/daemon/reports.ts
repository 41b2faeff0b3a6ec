/** Reports a mount's load and events to the peers that keep the history. It asks the cluster nothing, so it recalls nothing. */
import type { ClusterClient } from '@holdfast/client';
import { notingEvents } from '@holdfast/history/events/log-events';
import { EventOutbox } from '@holdfast/history/events/outbox';
import { LoadMeter } from '@holdfast/history/reports/load-meter';
import { Reporter, routeOfClient } from '@holdfast/history/reports/reporter';
import type { VolumeNumber } from '@holdfast/protocol';
import type { Log } from '@holdfast/waiting';

/** Where a mount puts what is to be reported. */
export interface MountReports {
  readonly meter: LoadMeter;
  /** Writes to the mount's log. Lines that are events of the cluster are reported too. */
  readonly log: Log;
}

/** Reports from now on, until the process ends. */
export function startReports(client: ClusterClient, mountpoint: string, log: Log): MountReports {
  const [meter, outbox] = [new LoadMeter(), new EventOutbox()];
  const nameOf = (volume: number): string | undefined =>
    client.volumes.knownByNumber(volume as VolumeNumber)?.name;
  new Reporter({
    ...routeOfClient(client.cluster),
    source: `mount ${mountpoint.slice(-200)}`,
    outbox,
    measure: async () => ({ load: meter.take(nameOf) }),
  }).start();
  return { meter, log: notingEvents(log, outbox, client.cluster.identity.name, nameOf) };
}
