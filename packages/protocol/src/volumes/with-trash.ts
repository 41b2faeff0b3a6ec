/** Lists the volumes and the trash together. */
import type { VolumeRecord } from '../cluster/cluster.ts';

type List = (view: 'volumes' | 'trash') => Promise<{ readonly volumes: readonly VolumeRecord[] }>;

/** Each volume once, also one that goes into the trash or comes out of it meanwhile. Throws as `list`. */
export async function volumesWithTrash(list: List): Promise<VolumeRecord[]> {
  const byNumber = new Map<number, VolumeRecord>();
  // The third listing catches a volume that left the trash between the first two.
  for (const view of ['volumes', 'trash', 'volumes'] as const)
    for (const volume of (await list(view)).volumes) byNumber.set(volume.number, volume);
  return [...byNumber.values()];
}
