/** Finds the names of the volumes that the mount has fenced. */
import type { VolumeNumber, VolumeRecord } from '@holdfast/protocol';

/**
 * All names by which programs of a host may know a fenced volume. `all` is the cluster's present list, since a volume may have
 * come back from the trash under another name. `used` are the names under which the host has volumes.
 */
export function namesOfFenced(
  number: VolumeNumber,
  all: readonly Pick<VolumeRecord, 'name' | 'number' | 'attachedTo'>[],
  { host, used }: { readonly host: string; readonly used: readonly string[] },
): string[] {
  const attached = all.filter(({ attachedTo }) => attachedTo.includes(host));
  const present = all.filter((volume) => volume.number === number).map(({ name }) => name);
  if (attached.some((volume) => volume.number === number)) return present;
  // Only a volume that was released from this host can have lost the name by which its containers know it.
  const released = used.filter((name) => attached.every((volume) => volume.name !== name));
  return [...new Set([...present, ...released])];
}
