import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/**
 * Makes the kernel start to write back the dirty pages of a mount, by syncfs(2). Another process makes the call: a daemon
 * that is killed while it waits for its own mount cannot end. Rejects when sync(1) is missing or fails.
 */
export async function flushPages(mountpoint: string): Promise<void> {
  await promisify(execFile)('sync', ['-f', '--', mountpoint]);
}
