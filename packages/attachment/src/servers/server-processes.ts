/** Finds database servers in /proc, and where they work. It touches no other file system, so it answers also in an outage. */
import {
  closeSync,
  constants,
  fstatSync,
  openSync,
  readFileSync,
  readlinkSync,
  writeSync,
} from 'node:fs';
import { isatty } from 'node:tty';
import { isShortage, type MountEntry, parseMountinfo } from '@holdfast/protocol';
import { processIds } from '../container-mounts.ts';
import { type DataDirectory, dataDirectoryAt, lockless, type ServerProcess } from './servers.ts';

/** Field 22 of proc_pid_stat(5), counted from the first one after the name. */
const START_FIELD = 19;

/** Those of some processes, or of all, that belong to servers which need to be kept apart. */
export function serverProcesses(pids = processIds().map(Number)): ServerProcess[] {
  const tables = new Map<string, MountEntry[]>();
  return pids.flatMap((pid) => serverProcess(pid, tables) ?? []);
}

/** Undefined for any other process, and for one that has ended. `tables` keeps the mounts of containers for further calls. */
export function serverProcess(
  pid: number,
  tables = new Map<string, MountEntry[]>(),
): ServerProcess | undefined {
  return unlessEnded(() => {
    const name = text(pid, 'comm').trimEnd();
    const database = lockless(name);
    // A sentinel is the same program, and keeps no data.
    if (database === undefined || /--sentinel|\[sentinel\]/.test(text(pid, 'cmdline')))
      return undefined;
    const container = namespacesOf(pid);
    const table = tables.getOrInsertComputed(container, () =>
      parseMountinfo(text(pid, 'mountinfo')),
    );
    const directory = dataDirectoryAt(readlinkSync(`/proc/${pid}/cwd`), table);
    const startedAt = startOf(pid);
    if (startedAt === undefined) return undefined;
    return { pid, startedAt, container, database, isSetUp: name === 'initdb', directory };
  });
}

/** The directory that a process finds at a path. */
export function directoryOfProcess(pid: number, path: string): DataDirectory | undefined {
  return unlessEnded(() => dataDirectoryAt(path, parseMountinfo(text(pid, 'mountinfo'))));
}

/** The directories that a process has mounted. */
export function mountedBy(pid: number): DataDirectory[] {
  const table = unlessEnded(() => parseMountinfo(text(pid, 'mountinfo'))) ?? [];
  return table.map(({ device, root }) => ({ device, path: root }));
}

/** Clock ticks between the boot and the start of a process; undefined when it has ended. */
export function startOf(pid: number): number | undefined {
  return unlessEnded(() => {
    const line = text(pid, 'stat');
    return Number(line.slice(line.lastIndexOf(') ') + 2).split(' ')[START_FIELD]);
  });
}

/** The processes of a server's container that are no younger than it. A later container may get the same namespace numbers. */
export function eldersOf({ container, startedAt }: ServerProcess): number[] {
  return processIds()
    .map(Number)
    .filter((pid) => unlessEnded(() => namespacesOf(pid)) === container)
    .filter((pid) => (startOf(pid) ?? Number.POSITIVE_INFINITY) <= startedAt);
}

/**
 * Writes a line where `docker logs` and `kubectl logs` show it: to the standard error of the server, or else of an elder in its
 * container. Only to a pipe or a terminal, since root must not write to a file that a container has chosen.
 */
export function tellContainer(server: ServerProcess, line: string): void {
  const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
  const tell = (pid: number): boolean | undefined => {
    const path = `/proc/${pid}/fd/2`;
    if (!/^(pipe:|\/dev\/pts\/)/.test(readlinkSync(path))) return false;
    const output = openSync(path, O_WRONLY | O_NONBLOCK | O_NOCTTY);
    try {
      return (fstatSync(output).isFIFO() || isatty(output)) && writeSync(output, `${line}\n`) > 0;
    } finally {
      closeSync(output);
    }
  };
  if (unlessEnded(() => tell(server.pid))) return;
  // Outside a container, those would be all programs of the host.
  if (server.container === unlessEnded(() => namespacesOf(1))) return;
  eldersOf(server).some((pid) => unlessEnded(() => tell(pid)));
}

function namespacesOf(pid: number): string {
  return ['mnt', 'pid', 'ipc'].map((kind) => readlinkSync(`/proc/${pid}/ns/${kind}`)).join(' ');
}

function text(pid: number, name: string): string {
  return readFileSync(`/proc/${pid}/${name}`, 'utf8');
}

function unlessEnded<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch (error) {
    if (isShortage(error)) throw error;
    return undefined;
  }
}
