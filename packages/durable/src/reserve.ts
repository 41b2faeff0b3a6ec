/** How much of a disk is kept free, and for what. */
import { statfs } from 'node:fs/promises';

/** Twice a segment of the chunk store: compaction copies up to one before it deletes anything. */
const DISK_FRACTION = 1 / 32;
const BYTES_MIN = 64 * 2 ** 20;
/** LevelDB rewrites some 100 MiB of tables before it deletes the old ones, and stops for good when that fails. */
const BYTES_MAX = 512 * 2 ** 20;

/** Bytes that are free on a disk, and those that have to be for writes that take space for good. */
export interface DiskReserve {
  readonly freeBytes: number;
  /** With less, no chunks are taken: the whole reserve. */
  readonly forChunks: number;
  /** With less, only changes pass that take no space. */
  readonly forMetadata: number;
}

/** Of the disk on which a path lies. Throws as statfs(2). */
export async function diskReserve(path: string): Promise<DiskReserve> {
  const { bavail, blocks, bsize } = await statfs(path);
  const bytes = Math.min(BYTES_MAX, Math.max(BYTES_MIN, blocks * bsize * DISK_FRACTION));
  return {
    freeBytes: bavail * bsize,
    forChunks: bytes,
    forMetadata: (bytes * 7) / 8,
  };
}
