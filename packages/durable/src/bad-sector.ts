/** Tells a bad sector from a disk that reads nothing for a while. Both say EIO, but only the first has lost something. */
import { type FileHandle, open } from 'node:fs/promises';
import { HoldfastError, isWithheld } from '@holdfast/protocol';

/** An outage may end between a read and the look at the witness. */
const TRIES = 2;
/** Bytes that one bad place makes unreadable. */
const SECTOR_BYTES = 4096;

/**
 * What `read` answers, or 'bad-sector' when it keeps failing while the disk reads `witness`: a file that is not empty and not mapped.
 * Throws DISK_FAILED when that fails too. Such an outage may hit all peers at once, so nothing may be given up for it.
 */
export async function unlessBadSector<T>(
  read: () => Promise<T>,
  witness: string,
): Promise<T | 'bad-sector'> {
  for (let tries = 0; tries < TRIES; tries++) {
    try {
      return await read();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EIO') throw error;
    }
    await readFromDisk(witness);
  }
  return 'bad-sector';
}

/**
 * Fills a buffer from a file, with zeros for bad sectors. Answers the bytes before the file's end.
 * Throws as {@link unlessBadSector} does.
 */
export async function readAroundBadSectors(
  file: FileHandle,
  into: Buffer,
  at: number,
  witness: string,
): Promise<number> {
  const whole = await unlessBadSector(() => file.read(into, 0, into.length, at), witness);
  // The kernel also ends a read early in front of a bad sector.
  let from = whole === 'bad-sector' ? 0 : whole.bytesRead;
  if (from === into.length) return from;
  const length = Math.max(0, Math.min(into.length, (await file.stat()).size - at));
  while (from < length) {
    const start = at + from;
    const sector = into.subarray(from, from + SECTOR_BYTES - (start % SECTOR_BYTES));
    const read = await unlessBadSector(() => file.read(sector, 0, sector.length, start), witness);
    if (read === 'bad-sector') sector.fill(0);
    from += sector.length;
  }
  return length;
}

/**
 * Whether a failure of a database in use leaves open if it is damaged: the host has withheld a file, or the disk said EIO.
 * Nothing may be set aside for it. Opening it again finds out.
 */
export function isUndecided(error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause)
    if (/input\/output error|i\/o error/i.test(at.message)) return true;
  return isWithheld(error);
}

async function readFromDisk(path: string): Promise<void> {
  try {
    // Only now: most commands never load native code.
    const { dropCachedPages } = await import('@holdfast/linux/page-cache');
    await using file = await open(path);
    await dropCachedPages(file);
    await file.read(Buffer.alloc(1), 0, 1, 0);
  } catch (cause) {
    throw new HoldfastError(
      'DISK_FAILED',
      `the disk of ${path} cannot be read now; start again when it is back`,
      { cause },
    );
  }
}
