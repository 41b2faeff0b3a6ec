/** Tells the volume driver which volumes its mount has fenced. */
import type { ClusterClient } from '@holdfast/client';
import { VolumeFences } from '@holdfast/fuse-mount/fences';
import type { FencedVolume } from '@holdfast/volume-driver';

/** Makes a function that lists them by name. It throws outages when it has to ask the cluster for a name. */
export function fencedVolumes(
  volumesPath: string,
  { volumes }: ClusterClient,
): (signal: AbortSignal) => Promise<FencedVolume[]> {
  const fences = new VolumeFences(volumesPath);
  return async (signal) => {
    const numbers = fences.volumes();
    if (numbers.length === 0) return [];
    // Asked anew: a volume may have come back from the trash under another name.
    const all = await volumes.list(signal);
    return numbers.flatMap((number) => {
      const lift = (): void => fences.lift(number);
      const name = all.find((volume) => volume.number === number)?.name;
      if (name !== undefined) return [{ name, lift }];
      lift(); // it was removed
      return [];
    });
  };
}
