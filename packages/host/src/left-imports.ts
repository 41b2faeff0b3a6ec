/** Copies local Docker volumes of this host again when the process that was copying them has died. */
import type { ClusterClient } from '@holdfast/client';
import type { VolumeRecord } from '@holdfast/protocol';
import type { Workers } from '@holdfast/runtime';
import type { FillProcesses } from './fill-processes.ts';

/** Milliseconds between two looks. */
const LOOK_MS = 30_000;

/**
 * Looks for volumes that wait for this, until the returned function is called. Only this host can read its local volumes,
 * so no other one can go on in its place.
 */
export function watchLeftImports(
  { volumes, cluster }: Pick<ClusterClient, 'volumes' | 'cluster'>,
  fills: Pick<FillProcesses, 'start'>,
  workers: Workers,
): () => void {
  const rounds = workers.add('left-imports', LOOK_MS, async (signal) => {
    const all = await volumes.list(signal);
    for (const volume of all) if (isLeft(volume, cluster.identity.name)) fills.start(volume.name);
    return LOOK_MS;
  });
  rounds.start();
  return () => void rounds.stop();
}

function isLeft({ restore }: VolumeRecord, host: string): boolean {
  if (restore?.state !== 'restoring' || restore.source.host !== host) return false;
  return restore.claim === undefined || Date.parse(restore.claim.until) < Date.now();
}
