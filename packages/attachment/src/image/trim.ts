/** Gives the space of deleted files back to the cluster. ext4 frees blocks without telling its device. */
import { open, stat, statfs } from 'node:fs/promises';
import { ioctl } from '@holdfast/linux/ioctl';
import { HoldfastError } from '@holdfast/protocol';

/** linux/fs.h */
const FITRIM = 0xc018_5879;
/** Bytes that are worth a trim. */
const GAIN_BYTES_MIN = 4 * 2 ** 20;
/** Shorter free ranges stay: each hole is a change of the image's metadata. */
const HOLE_BYTES_MIN = 64 * 1024;
/** Bytes that are trimmed in one go, during which the volume can neither be frozen nor detached. */
export const TRIM_STEP_BYTES = 2 ** 30;

/**
 * Decides when to trim, by the waste of an image: what it takes beyond its files. Some waste always stays, such as the journal. Only
 * what two looks in a row have found counts, because ext4 cannot trim blocks before their deletion is committed.
 */
export class TrimTrigger {
  #stayingBytes = 0;
  #earlierBytes = 0;
  #lastBytes = 0;

  /** Takes the waste that a look has found, and returns whether to trim. */
  looked(wasteBytes: number): boolean {
    [this.#earlierBytes, this.#lastBytes] = [this.#lastBytes, wasteBytes];
    this.#stayingBytes = Math.min(this.#stayingBytes, wasteBytes);
    return Math.min(this.#earlierBytes, wasteBytes) - this.#stayingBytes >= GAIN_BYTES_MIN;
  }

  /** Takes the waste that is left after that trim, and the bytes by which the image has shrunk. */
  trimmed(wasteBytes: number, gainedBytes: number): void {
    const recentBytes = Math.max(0, this.#lastBytes - this.#earlierBytes);
    // What is left may be of files that were deleted meanwhile. Only a trim that gains nothing shows that it stays.
    if (gainedBytes < GAIN_BYTES_MIN / 4)
      this.#stayingBytes = Math.min(wasteBytes, this.#lastBytes) - recentBytes;
    this.#lastBytes = wasteBytes;
  }
}

/** The bytes that an image takes, how many of them are beyond the files in it, and its size. */
export async function measureImage(
  image: string,
  directory: string,
): Promise<Record<'storedBytes' | 'wasteBytes' | 'bytes', number>> {
  const [stored, { blocks, bfree, bsize }] = await Promise.all([stat(image), statfs(directory)]);
  const storedBytes = stored.blocks * 512;
  return { storedBytes, wasteBytes: storedBytes - (blocks - bfree) * bsize, bytes: stored.size };
}

/** Punches holes into the image for the free blocks of one step, which begins at `offset`. Throws CONFLICT. */
export async function trimStep(directory: string, offset: number): Promise<void> {
  const range = Buffer.from(
    BigUint64Array.from([offset, TRIM_STEP_BYTES, HOLE_BYTES_MIN], BigInt).buffer,
  );
  await using root = await open(directory);
  const result = await ioctl(root.fd, FITRIM, range);
  if (result < 0)
    throw new HoldfastError('CONFLICT', `the kernel does not trim it (errno ${-result})`);
}
