/**
 * The database servers that do not keep a second one off their files by themselves.
 *
 * MySQL, MariaDB, MongoDB, etcd and Prometheus lock a file, and that works between containers. PostgreSQL looks for the process and
 * the System V memory that `postmaster.pid` names, and finds neither from another container (CreateLockFile in miscinit.c). Redis
 * and Valkey look for nothing. All their processes have the data directory as their working directory.
 */
import { join } from 'node:path';
import type { Database, MountEntry } from '@holdfast/protocol';

/**
 * What a server opens before it changes anything, relative to its data directory; a directory stands for the files in it. A
 * PostgreSQL that runs does not open its PG_VERSION again, so it never waits for a driver.
 */
export const OPENED_FIRST = {
  PostgreSQL: ['PG_VERSION'],
  'Redis or Valkey': ['.', 'appendonlydir'],
} as const satisfies Partial<Record<Database, readonly string[]>>;

/** A server that takes no lock. */
export type LocklessDatabase = keyof typeof OPENED_FIRST;

/** A directory, whatever path a container has for it. */
export interface DataDirectory {
  /** Of the file system, major:minor. */
  readonly device: string;
  /** From the root of that file system. */
  readonly path: string;
}

/** A process of a server. */
export interface ServerProcess {
  readonly pid: number;
  /** Clock ticks after the boot. */
  readonly startedAt: number;
  /** The same for all processes that share their namespaces. */
  readonly container: string;
  readonly database: LocklessDatabase;
  /** It makes a data directory, and starts servers for that. */
  readonly isSetUp: boolean;
  /** Its working directory; undefined when it cannot write there. */
  readonly directory: DataDirectory | undefined;
}

/** The server whose processes have this name, as in proc_pid_comm(5). */
export function lockless(name: string): LocklessDatabase | undefined {
  if (/^(initdb|(.*-)?(postgres|postmaster))$/.test(name)) return 'PostgreSQL';
  return /^(redis|valkey|keydb)-server$/.test(name) ? 'Redis or Valkey' : undefined;
}

/** Whether a path of /proc is that of a file which has lost its name. */
export function isDeleted(path: string): boolean {
  return path.endsWith(' (deleted)');
}

/** The directory at a path of /proc, by the mounts of its process. Undefined on a mount that is read-only. */
export function dataDirectoryAt(
  shown: string,
  table: readonly MountEntry[],
): DataDirectory | undefined {
  // The kernel also says so of a directory whose name a mount daemon has made it forget.
  const path = shown.replace(/ \(deleted\)$/, '');
  const mount = table
    .filter(({ mountPoint }) => `${path}/`.startsWith(join(mountPoint, '/')))
    .toSorted((a, b) => a.mountPoint.length - b.mountPoint.length)
    .at(-1);
  if (mount === undefined || mount.options.includes('ro')) return undefined;
  const root = mount.root.replace(/\/\/deleted$/, '');
  return {
    device: mount.device,
    path: join(root, `./${path.slice(mount.mountPoint.length)}`, '.'),
  };
}

/** Equal for the same directory. */
export function keyOf(directory: DataDirectory | undefined): string | undefined {
  return directory && `${directory.device}${directory.path}`;
}

/** Why a server was ended, and what to do. `other` names the one that runs. */
export function secondServerText(database: Database, volume: string, other: string): string {
  return `this ${database} server was refused: ${other} on this host already runs one on the same files of volume '${volume}', and two would destroy them. Stop that one first, or give each a directory of its own. Run one replica, and update it with '--update-order stop-first' in Swarm, or as a StatefulSet or with the strategy Recreate in Kubernetes`;
}
