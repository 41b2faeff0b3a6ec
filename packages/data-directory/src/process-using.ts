/** Finds the process that uses a data directory. */
import { readdirSync, readFileSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { lockPath } from './names.ts';

/** The process that has locked a data directory, mostly its peer; as the kernel lists it (proc_locks(5)). */
export function processUsing(
  dataDirectory: string,
  locks = (): string => readFileSync('/proc/locks', 'utf8'),
): number | undefined {
  const lock = statSync(lockPath(dataDirectory), { throwIfNoEntry: false });
  if (lock === undefined) return undefined;
  const [major, minor] = [
    (lock.dev >>> 8) & 0xfff,
    (lock.dev & 0xff) | ((lock.dev >>> 12) & ~0xff),
  ];
  const place = `${hex(major)}:${hex(minor)}:${lock.ino}`;
  for (const line of locks().split('\n')) {
    const [, kind, , , pid, of] = line.split(/ +/);
    if (kind !== 'POSIX' || !of?.endsWith(`:${lock.ino}`)) continue;
    // On Btrfs the list names the file system's device, and stat(2) that of the subvolume.
    if (of === place || hasOpen(Number(pid), lock)) return Number(pid);
  }
  return undefined;
}

/** False too when this user may not look at that process. */
function hasOpen(pid: number, lock: Stats): boolean {
  const descriptors = `/proc/${pid}/fd`;
  const isLock = (name: string): boolean => {
    const path = join(descriptors, name);
    // By name first: its other files may lie on a mount that hangs.
    if (!readlinkSync(path).endsWith(lockPath('/'))) return false;
    const { dev, ino } = statSync(path);
    return dev === lock.dev && ino === lock.ino;
  };
  return unlessRefused(() =>
    readdirSync(descriptors).some((name) => unlessRefused(() => isLock(name))),
  );
}

/** Processes end, and close their files, at any time. */
function unlessRefused(look: () => boolean): boolean {
  try {
    return look();
  } catch {
    return false;
  }
}

function hex(value: number): string {
  return value.toString(16).padStart(2, '0');
}
