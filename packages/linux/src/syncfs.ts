/** Syncs a whole file system. */
import { inThread, libc } from './libc.ts';

const cSyncfs = libc.func('int syncfs(int fd)');

/** syncfs(2) in a thread of the pool: 0 or the negative errno. */
export function syncfs(descriptor: number): Promise<number> {
  return inThread(cSyncfs, descriptor);
}
