/** Has the mounts of a measurement keep their logs in memory, as they do on a host. */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';

/** statfs(2). */
const TMPFS_MAGIC = 0x0102_1994;

/** Where /run lies on a disk, as in many containers, they get a directory of /dev/shm until this process ends. */
export function keepRuntimeInMemory(): void {
  if (process.env['HOLDFAST_RUNTIME'] !== undefined || statfsSync('/run').type === TMPFS_MAGIC)
    return;
  const { type, bavail, bsize } = statfsSync('/dev/shm');
  if (type !== TMPFS_MAGIC || bavail * bsize < 2 ** 30) {
    console.error(
      'neither /run nor /dev/shm is a tmpfs with 1 GiB of room: writes will be slower than on a host',
    );
    return;
  }
  const directory = mkdtempSync('/dev/shm/holdfast-');
  process.env['HOLDFAST_RUNTIME'] = directory;
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
}
