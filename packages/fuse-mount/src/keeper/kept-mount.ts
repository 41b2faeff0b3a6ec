/** What the keeper's helper knows of a mount. It asks only /proc, which answers also when the mount is dead. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The flag of a thread that a signal has ended, and its place among the fields after the program's name: proc_pid_stat(5). */
const PF_SIGNALED = 0x400;
const FLAGS_AT = 6;

/** The paths of a mount. */
export interface KeptMount {
  readonly mountpoint: string;
  /** Its state directory. */
  readonly state: string;
  /** Where the daemon shows the same file system to containers: see volumes-mount.ts. */
  readonly volumes: string | undefined;
}

/** Ends the keeper with status 78. `event` names it in the log. */
export class KeeperError extends Error {
  readonly event: 'mount.refused' | 'mount.failed';

  constructor(event: KeeperError['event'], message: string) {
    super(message);
    this.event = event;
  }
}

/** Writes a line of the keeper's log. Most runs write none, and do not load the logger. */
export async function say(level: 'warn' | 'error', event: string, message: string): Promise<void> {
  const { createLog } = await import('@holdfast/runtime/create-log');
  createLog('info', 'keeper')[level]({ event, message });
}

/** All mounts, the latest last. Unlike `parseMountinfo`, it tells their sources, and loads in no time. */
export function mounts(): { source: string; path: string; type: string }[] {
  const plain = (field: string): string =>
    field.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
      String.fromCharCode(Number.parseInt(octal, 8)),
    );
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => {
      const [source = '', path = '', type = ''] = line.split(' ').map(plain);
      return { source, path, type };
    });
}

/** Whether a type of /proc/mounts is that of a Holdfast mount. */
export function isOurs(type: string): boolean {
  return type === 'fuse.holdfast' || type === 'fuseblk.holdfast';
}

/** Whether Holdfast is mounted at a path. */
export function isMounted(path: string): boolean {
  return mounts().some((one) => one.path === path && isOurs(one.type));
}

/** Runs umount(8). Returns undefined when that has worked, and else its complaint. */
export function umount(...args: readonly string[]): string | undefined {
  const { status, stderr, error } = spawnSync('umount', args, { encoding: 'utf8' });
  return status === 0 ? undefined : (error?.message ?? stderr.trim());
}

/** The process number that a file of the state directory has, if any. That process may be long gone. */
export function pidIn({ state }: KeptMount, file: 'keeper.pid' | 'daemon.pid'): number | undefined {
  return Number(textOf(join(state, file))) || undefined;
}

/** The command line of a process; empty when it is gone. */
export function argumentsOf(pid: number): string[] {
  return textOf(`/proc/${pid}/cmdline`).split('\0');
}

/** Whether a signal has ended the main thread of a process, and the process is still there. */
export function isKilled(pid: number): boolean {
  const line = textOf(`/proc/${pid}/stat`);
  const fields = line.slice(line.lastIndexOf(') ') + 2).split(' ');
  return (Number(fields[FLAGS_AT]) & PF_SIGNALED) !== 0;
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return ''; // there is no such file or process
  }
}
