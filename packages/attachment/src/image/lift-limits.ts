/** Keeps the options `iops` and `bandwidth` of a block volume from slowing down Holdfast's own work on it. */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { imageDirectoryName, type VolumeNumber } from '@holdfast/protocol';

/**
 * Lifts a block volume's limits in a mount of the cluster, until the result is disposed of or this process ends. They are lifted for
 * programs too: a loop device does not tell for whom it writes. The mount daemon goes by whether the volume's real root is open.
 *
 * Resolves to undefined if that cannot be opened. The work then fails with a better error, or is only slower.
 */
export function liftLimits(
  mountPath: string,
  volume: VolumeNumber,
): Promise<AsyncDisposable | undefined> {
  return open(join(mountPath, imageDirectoryName(volume))).catch(() => undefined);
}
