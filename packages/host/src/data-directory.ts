/** Tells what can be known of a data directory while its peer is using it. */
import { readdirSync, readFileSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { isMember } from '@holdfast/volume-jobs/this-host';

/** What a host is told that belongs to no cluster. */
function noClusterIn(dataDirectory: string): string {
  return `no cluster in ${dataDirectory}; if this host has one in another directory, name that with --data; else begin one with 'holdfast init', or join one with 'holdfast join TOKEN --peer HOST:PORT' ('holdfast token create' on a member prints the token); then start this host with 'holdfast run', unless a service or a container does`;
}

/** The process that has locked a data directory, mostly its peer; as the kernel lists it (proc_locks(5)). */
export function processUsing(
  dataDirectory: string,
  locks = (): string => readFileSync('/proc/locks', 'utf8'),
): number | undefined {
  const lock = statSync(join(dataDirectory, 'LOCK', 'LOCK'), { throwIfNoEntry: false });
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
    if (!readlinkSync(path).endsWith('/LOCK/LOCK')) return false;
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

/** Throws what a host that is no member is told: CONFLICT when it has lost its data, EACCES when that is locked, UNREACHABLE when it is new. */
export async function refuseNonMember(dataDirectory: string): Promise<never> {
  const { refuseLostMember } = await import('@holdfast/node');
  await refuseLostMember(dataDirectory);
  // Not NOT_FOUND: scripts take that for a volume or a snapshot that is not there.
  throw new HoldfastError('UNREACHABLE', noClusterIn(dataDirectory));
}

/** Resolves on a host that belongs to a cluster, and unlocks its data if need be. On any other, it throws like {@link refuseNonMember}. */
export async function requireMember(dataDirectory: string): Promise<void> {
  if (isMember(dataDirectory)) return;
  await (await import('@holdfast/encryption')).unlockDirectory(dataDirectory);
  if (!isMember(dataDirectory)) await refuseNonMember(dataDirectory);
}
