/** Reads the credentials of a request's caller from procfs: proc_pid_status(5), user_namespaces(7), proc_pid_mountinfo(5). */
import { readFileSync, readlinkSync } from 'node:fs';

/** FUSE_INVALID_UIDGID of fuse.h: with FUSE_ALLOW_IDMAP, only requests that make an inode name their user. */
const NO_USER = 2 ** 32 - 1;

/** Ancestors of a caller that are searched for mounts. */
const ANCESTORS_MAX = 16;

/** Bits of capabilities(7). */
export const CAPABILITY = {
  chown: 1 << 0,
  dacOverride: 1 << 1,
  fowner: 1 << 3,
  fsetid: 1 << 4,
  sysAdmin: 1 << 21,
} as const;

/** The credentials of a thread. */
export interface Caller {
  /** Its user and its group for file systems. */
  readonly uid: number;
  readonly gid: number;
  /** Its supplementary groups. */
  readonly groups: readonly number[];
  /** Whether it has one of some {@link CAPABILITY} bits, in a user namespace that has the owner and the group of a file. */
  readonly isCapable: (capabilities: number, owner: number, group?: number) => boolean;
  /** Whether it sees a FUSE mount with mapped ids: there its user stands for another one. */
  readonly mayBeMapped: () => boolean;
}

/** The credentials of a thread, or undefined if it is not visible from here. */
export function callerOf(pid: number): Caller | undefined {
  // Only at '\n': a thread chooses its own name, which may hold '\r' and whatever looks like a field.
  const lines = procText(pid, 'status').split('\n');
  const field = (name: string): string => lines.find((line) => line.startsWith(`${name}:`)) ?? '';
  // The last of the four ids is the file system id.
  const uid = numbersIn(field('Uid')).at(-1);
  const gid = numbersIn(field('Gid')).at(-1);
  if (uid === undefined || gid === undefined) return undefined;
  const effective = Number.parseInt(field('CapEff').slice(-8), 16);
  return {
    uid,
    gid,
    groups: numbersIn(field('Groups')),
    isCapable: (capabilities, owner, group) =>
      (effective & capabilities) !== 0 &&
      knows(pid, 'uid_map', owner) &&
      (group === undefined || knows(pid, 'gid_map', group)),
    mayBeMapped: () => hasMappedMount(mountsAround(pid), procText('self', 'mountinfo')),
  };
}

/** The name of a thread's process, of at most 15 characters. Empty when the thread is not visible from here. */
export function processNameOf(pid: number): string {
  const [, process] = /\nTgid:\s(\d+)/.exec(procText(pid, 'status')) ?? [];
  return process === undefined ? '' : procText(Number(process), 'comm').trimEnd();
}

/** Whether a table of mounts has one of the daemon's FUSE file systems with mapped ids. Any user can make up others. */
export function hasMappedMount(mountinfo: string, ofDaemon: string): boolean {
  const mountsIn = (table: string): string[][] =>
    table
      .split('\n')
      .filter((line) => line.includes(' - fuse'))
      .map((line) => line.split(' '));
  const devices = new Set(mountsIn(ofDaemon).map(([, , device]) => device));
  return mountsIn(mountinfo).some(
    ([, , device, , , options = '']) =>
      devices.has(device) && options.split(',').includes('idmapped'),
  );
}

/** Whether the caller is root. False if the request names no user and the thread is not visible from here. */
export function callerIsRoot({
  uid,
  pid,
}: {
  readonly uid: number;
  readonly pid: number;
}): boolean {
  return (uid === NO_USER ? callerOf(pid)?.uid : uid) === 0;
}

/** Whether a thread may mount any file system: it has CAP_SYS_ADMIN, and not merely in a user namespace of its own. */
export function callerMayMount(pid: number): boolean {
  const isOurs = namespaceOf(pid, 'user') === namespaceOf('self', 'user');
  return isOurs && callerOf(pid)?.isCapable(CAPABILITY.sysAdmin, 0) === true;
}

/** After chroot(2) a process is not shown the mount that it is in. Its ancestors in the same mount namespace are. */
function mountsAround(pid: number): string {
  const namespace = namespaceOf(pid, 'mnt');
  let eldest = pid;
  for (let count = 0; namespace !== undefined && count < ANCESTORS_MAX; count++) {
    const parent = Number(/\nPPid:\s(\d+)/.exec(procText(eldest, 'status'))?.[1]);
    if (namespaceOf(parent, 'mnt') !== namespace) break;
    eldest = parent;
  }
  return procText(pid, 'mountinfo') + procText(eldest, 'mountinfo');
}

function namespaceOf(pid: number | 'self', kind: 'mnt' | 'user'): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/${kind}`);
  } catch {
    return undefined;
  }
}

function knows(pid: number, file: 'uid_map' | 'gid_map', id: number): boolean {
  const map = procText(pid, file);
  // In the daemon's own namespace the file lists the ids of the parent namespace.
  if (map === procText('self', file)) return true;
  const ranges = map.split('\n').map(numbersIn);
  return ranges.some(([, first = 0, count = 0]) => id >= first && id < first + count);
}

function numbersIn(line: string): number[] {
  return (line.match(/\d+/g) ?? []).map(Number);
}

/** A file of a thread in /proc; empty when it cannot be read. */
export function procText(pid: number | 'self', name: string): string {
  try {
    // A synchronous read is safe: this is procfs, not our own mount.
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}
