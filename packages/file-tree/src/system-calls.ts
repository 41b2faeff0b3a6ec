/** What the calls of `linux` and of Node.js mean to a copy of a tree. */
import { syncfs } from '@holdfast/linux/syncfs';
import { HoldfastError } from '@holdfast/protocol';

/** syncfs(2), beside the event loop. DISK_FAILED. */
export async function syncFileSystem(fd: number): Promise<void> {
  if ((await syncfs(fd)) < 0)
    throw new HoldfastError('DISK_FAILED', 'cannot bring the copy to disk');
}

/** What an error of the system means, without the path: ours lead through /proc, and tell a user nothing. */
export function systemReasonOf(error: unknown): string {
  return String(error).replace(/^Error: (.*?), \w+ '\/proc\/.*$/s, '$1');
}

/** The code of an error of the system, such as ENOENT. */
export function systemCodeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException | undefined)?.code;
}
