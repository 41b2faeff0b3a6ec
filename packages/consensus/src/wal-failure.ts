/**
 * How a log comes back after its disk failed. After a failed flush Linux may count pages as written that
 * the disk never got, and shows them as they should be until it needs their memory: the next flush says
 * that all is well, and the next start reads what a power cut would take away. So
 *
 * - the process that saw it writes nothing more. What may be missing on the disk is then the last batch,
 *   or the header of a new segment: a batch is written only when the one before it is durable.
 * - every start writes the last batch again as it was read, and flushes it, before anybody relies on it.
 *   When that fails, so does the start. Nobody was told that it was durable, but a log may have it: as
 *   after a crash between a flush and its answer.
 * - the disk may have harmed the batch before, of which some sectors were written again with the last
 *   one. Missing at the end of the log, it would pass for a write that was cut off. Therefore a log that
 *   fails notes how many batches it had acknowledged, in a file of its own; with fewer of them the replica
 *   must not vote, and is refused. A disk that does not even take the note is one that will not be read.
 */
import { crc32 } from 'node:zlib';
import type { LogDisk } from './log-disk.ts';
import { bufferOf, getU53, putU53 } from './wal-format.ts';

const NAME = 'failed';
/** Number of the last batch that was durable (u53), CRC-32 of it. */
const BYTES = 12;

/** Notes durably that the log failed after this batch had been acknowledged. */
export async function noteFailure(disk: LogDisk, lastBatch: number): Promise<void> {
  if ((await disk.list()).includes(NAME)) await disk.remove(NAME);
  const file = await disk.create(NAME, BYTES);
  const bytes = Buffer.alloc(BYTES);
  putU53(bytes, lastBatch, 0);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, 8)), 8);
  await file.write([bytes], 0);
  await file.sync();
  await file.close();
}

/** The last batch that had been acknowledged when the log failed; 0 when nothing was noted. */
export async function acknowledgedBefore(disk: LogDisk): Promise<number> {
  if (!(await disk.list()).includes(NAME)) return 0;
  const file = await disk.open(NAME);
  try {
    // A note that was cut off says as much as none.
    if ((await file.size()) < BYTES) return 0;
    const bytes = bufferOf(await file.read(0, BYTES));
    return bytes.readUInt32LE(8) === crc32(bytes.subarray(0, 8)) ? getU53(bytes, 0) : 0;
  } finally {
    await file.close();
  }
}

/** All that was acknowledged is here, and durable. */
export async function forgetFailure(disk: LogDisk): Promise<void> {
  if ((await disk.list()).includes(NAME)) await disk.remove(NAME);
}
