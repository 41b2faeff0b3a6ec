/** Removes what a copy has left when its driver was killed and nobody asked for the volume again. */
import type { VolumeRecord } from '@holdfast/protocol';
import { type Log, Workers } from '@holdfast/runtime';
import { finishedNameOf, temporarySnapshotFor } from '../names.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import { removeUnfinished } from './copy-volume.ts';

/** Milliseconds between two searches. A younger copy may not have begun to fill its volume yet. */
const SEARCH_MS = 600_000;

/** Searches now, and again and again until the returned function is called. */
export function watchCopies(cluster: ClusterVolumes, log: Log): () => Promise<void> {
  const rounds = new Workers(log).add('abandoned-copies', SEARCH_MS, () =>
    removeAbandoned(cluster, log, Date.now()).then(() => SEARCH_MS),
  );
  rounds.start();
  return async () => {
    // A search may wait for a quorum, and the driver has to stop without one.
    void rounds.stop();
  };
}

/** Nothing is lost with them: a repeated call begins anew anyway. `nowMs` is since the epoch. Throws outages. */
export async function removeAbandoned(
  cluster: ClusterVolumes,
  log: Log,
  nowMs: number,
): Promise<void> {
  const volumes = await cluster.client.volumes.list();
  for (const volume of volumes) {
    const name = finishedNameOf(volume.name);
    if (name === undefined || nowMs - Date.parse(volume.createdAt) < SEARCH_MS) continue;
    try {
      if (await cluster.isBeingFilled(volume)) continue;
      await removeUnfinished(cluster, volume);
      await removeSource(cluster, volumes, temporarySnapshotFor(name));
      log.info({ event: 'csi.copy-abandoned', volume: name });
    } catch (error) {
      // A host without a peer cannot tell, and another driver may have been first.
      log.debug({ event: 'csi.copies-unchecked', volume: volume.name, error });
    }
  }
}

/** The copy does not say which volume has the snapshot that was taken for it. */
async function removeSource(
  cluster: ClusterVolumes,
  volumes: readonly VolumeRecord[],
  snapshot: string,
): Promise<void> {
  for (const volume of volumes)
    if (!volume.isLost && finishedNameOf(volume.name) === undefined)
      await cluster.removeSnapshot(volume, snapshot);
}
