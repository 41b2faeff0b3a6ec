/** How much of a disk is kept free, and for what. */
import { statfs } from 'node:fs/promises';

const DISK_FRACTION = 1 / 32;
const BYTES_MIN = 64 * 2 ** 20;
/** LevelDB rewrites some 100 MiB of tables before it deletes the old ones, and stops for good when that fails. */
const BYTES_MAX = 512 * 2 ** 20;

/** Bytes that are free on a disk, and those that have to be for each kind of write. */
export interface DiskReserve {
  readonly freeBytes: number;
  /** With less, no chunks are taken: the whole reserve. */
  readonly forChunks: number;
  /** With less, a leader takes no changes. Those that need room are refused a little below `forChunks`. */
  readonly forChanges: number;
  /** With less, applied state waits in memory and in the log. */
  readonly forState: number;
}

/** Of the disk on which a path lies. Throws as statfs(2). */
export async function diskReserve(path: string): Promise<DiskReserve> {
  const { bavail, blocks, bsize } = await statfs(path);
  const bytes = Math.min(BYTES_MAX, Math.max(BYTES_MIN, blocks * bsize * DISK_FRACTION));
  return {
    freeBytes: bavail * bsize,
    forChunks: bytes,
    forChanges: bytes / 2,
    forState: bytes / 4,
  };
}
