/** Bounds the requests of a loop device, by Documentation/ABI/stable/sysfs-block. */
import { writeFile } from 'node:fs/promises';
import { LIMITS } from '@holdfast/protocol';

/** The mount's volumes share 64 such requests, and a loop device would take 128. */
const REQUESTS_MAX = 12;

/** A request of this size is one request to the mount, and one chunk. The kernel's 1,280 KiB would be two of each. */
const REQUEST_KIB_MAX = LIMITS.ioBytesMax / 1024;

/**
 * Keeps a busy or limited block volume from queueing its requests in front of those of all others, and sets their size: a loop
 * device keeps the one that its last user has set. `device` is major:minor. Does nothing where the files are read-only.
 */
export async function limitQueue(device: string): Promise<void> {
  const limits = { nr_requests: REQUESTS_MAX, max_sectors_kb: REQUEST_KIB_MAX };
  for (const [name, value] of Object.entries(limits)) {
    const path = `/sys/dev/block/${device}/queue/${name}`;
    await writeFile(path, String(value), { flag: 'r+' }).catch(() => {});
  }
}
