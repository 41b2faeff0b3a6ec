/**
 * From version 256 on, systemd freezes user.slice before a suspend. The kernel then syncs all file systems, and would wait for ever
 * for a daemon that was started from a login: https://github.com/systemd/systemd/issues/40574
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseMountinfo } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';

/** Moves this process out of user.slice, if it is there, to the root control group, which cannot be frozen. A failure is logged. */
export function leaveLogin(log: Log): void {
  try {
    if (!/^0::\/user\.slice\//m.test(readFileSync('/proc/self/cgroup', 'utf8'))) return;
    const groups = parseMountinfo(readFileSync('/proc/self/mountinfo', 'utf8')).find(
      ({ type, root }) => type === 'cgroup2' && root === '/',
    );
    if (groups !== undefined)
      writeFileSync(join(groups.mountPoint, 'cgroup.procs'), String(process.pid));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return; // a kernel without control groups
    const message =
      'a suspend may wait for this mount for ever: unmount it first, or run Holdfast as a service';
    log.warn({ event: 'login.kept', error, message });
  }
}
