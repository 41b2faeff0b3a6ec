/** Reports a mount's load, events and troubled block volumes to the peers that keep the history. It recalls nothing from other hosts. */
import type { ClusterClient } from '@holdfast/client';
import { notingEvents } from '@holdfast/history/events/log-events';
import { EventOutbox } from '@holdfast/history/events/outbox';
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import { LoadMeter } from '@holdfast/history/reports/load-meter';
import { Reporter, routeOfClient } from '@holdfast/history/reports/reporter';
import { levelOf, type VolumeNumber } from '@holdfast/protocol';
import type { Log, Workers } from '@holdfast/runtime';
import type { ImageWatch } from '../block-volumes/image-watch.ts';

/** Where a mount puts what is to be reported. */
export interface MountReports {
  readonly meter: LoadMeter;
  /** Writes to the mount's log. Lines that are events of the cluster are reported too. */
  readonly log: Log;
}

/** Reports from now on, until the process ends. */
export function startReports(
  client: ClusterClient,
  mountpoint: string,
  { log, workers }: { readonly log: Log; readonly workers: Workers },
  watch: Pick<ImageWatch, 'troubles' | 'spaces'>,
): MountReports {
  const [meter, outbox] = [new LoadMeter(), new EventOutbox()];
  const nameOf = (volume: number): string | undefined =>
    client.volumes.knownByNumber(volume as VolumeNumber)?.name;
  const route = routeOfClient(client.cluster);
  new Reporter({
    ...route,
    source: `mount ${mountpoint.slice(-200)}`,
    outbox,
    workers,
    measure: async () => {
      const load = meter.take(nameOf);
      const measured = levelOf(route.map()) < 4 ? undefined : await watch.spaces();
      const images = (await watch.troubles(measured)).slice(0, HISTORY_LIMITS.reportedImagesMax);
      const spaces = Array.from(measured ?? [], ([volume, space]) => ({ volume, ...space }));
      if (spaces.length === 0) return { load, images };
      return { load, images, spaces: spaces.slice(0, HISTORY_LIMITS.reportedVolumesMax) };
    },
  }).start();
  return { meter, log: notingEvents(log, outbox, client.cluster.identity.name, nameOf) };
}
