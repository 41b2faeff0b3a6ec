/** Bounds the requests of a loop device, by Documentation/ABI/stable/sysfs-block. */
import { writeFile } from 'node:fs/promises';

/** The mount's volumes share 64 such requests, and a loop device would take 128. */
const REQUESTS_MAX = 12;

/**
 * Keeps a busy or limited block volume from queueing its requests in front of those of all others. `device` is major:minor.
 * Does nothing where the file is read-only.
 */
export async function limitQueue(device: string): Promise<void> {
  const path = `/sys/dev/block/${device}/queue/nr_requests`;
  await writeFile(path, String(REQUESTS_MAX), { flag: 'r+' }).catch(() => {});
}
