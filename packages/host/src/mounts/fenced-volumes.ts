/** Tells the volume driver which volumes its mount has fenced. */
import type { ClusterClient } from '@holdfast/client';
import { VolumeFences } from '@holdfast/fuse-mount/fences';
import type { FencedVolume } from '@holdfast/volume-driver';

/**
 * Makes a function that lists them by name; `mounted`: the names under which containers of this host have volumes. It throws
 * outages when it has to ask the cluster for a name.
 */
export function fencedVolumes(
  volumesPath: string,
  { volumes, cluster }: ClusterClient,
): (signal: AbortSignal, mounted: readonly string[]) => Promise<FencedVolume[]> {
  const fences = new VolumeFences(volumesPath);
  return async (signal, mounted) => {
    const numbers = fences.volumes();
    if (numbers.length === 0) return [];
    // Asked anew: a volume may have come back from the trash under another name.
    const all = await volumes.list(signal);
    const attached = all.filter(({ attachedTo }) => attachedTo.includes(cluster.identity.name));
    // Only a volume that was released from this host can have lost the name by which its containers know it.
    const released = mounted.filter((name) => attached.every((volume) => volume.name !== name));
    return numbers.map((number) => {
      const present = all.filter((volume) => volume.number === number).map(({ name }) => name);
      const former = attached.some((volume) => volume.number === number) ? [] : released;
      return { names: [...new Set([...present, ...former])], lift: () => fences.lift(number) };
    });
  };
}
