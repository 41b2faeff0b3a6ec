/** Tells whether root has made a request. */
import { readFileSync } from 'node:fs';

/** FUSE_INVALID_UIDGID of fuse.h: with FUSE_ALLOW_IDMAP, only requests that make an inode name their user. */
const NO_USER = 2 ** 32 - 1;

/** False too when the kernel does not say, and the thread is not visible from here (proc_pid_status(5), `Uid`). */
export function callerIsRoot({
  uid,
  pid,
}: {
  readonly uid: number;
  readonly pid: number;
}): boolean {
  if (uid !== NO_USER) return uid === 0;
  try {
    // procfs, never the own mount. The last of the four is the one for file systems.
    return /^Uid:.*\s0$/m.test(readFileSync(`/proc/${pid}/status`, 'latin1'));
  } catch {
    return false;
  }
}
