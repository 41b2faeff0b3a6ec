/** How a block volume is laid out: its root holds one file, the image of an ext4 file system. */
import type { VolumeNumber } from '../ids.ts';

/** The image, in the volume's root. A volume that was never attached has none. */
export const IMAGE_NAME = 'image';

/** The directory of the image's file system that users see as the volume. It leaves `lost+found` out of their sight. */
export const IMAGE_FILES = 'files';

/** The least size of a block volume, in bytes. The journal takes 4 MiB of it. */
export const IMAGE_BYTES_MIN = 16 * 2 ** 20;

/** The name under which a mount shows a block volume's real root, unlisted. No volume's name begins with a point. */
export function imageDirectoryName(volume: VolumeNumber): string {
  return `.block-${volume}`;
}

/** The inverse of {@link imageDirectoryName}; undefined for any other name. */
export function volumeOfImageDirectory(name: string): VolumeNumber | undefined {
  const [, digits] = /^\.block-([1-9]\d{0,6})$/.exec(name) ?? [];
  return digits === undefined ? undefined : (Number(digits) as VolumeNumber);
}
