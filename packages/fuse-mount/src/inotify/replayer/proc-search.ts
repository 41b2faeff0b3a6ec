/** Searches /proc for what processes have on one file system: inotify watches, and mounts. */
import { readdirSync, readlinkSync } from 'node:fs';
import { processorTimeNs } from '@holdfast/linux/processor-time';
import { parseMountinfo } from '@holdfast/protocol/mountinfo';
import { procText } from '../../device/caller.ts';

/** A watch in proc_pid_fdinfo(5), with its device and its file handle. */
const WATCH = /^inotify wd:\w+ ino:\w+ sdev:(\w+) .* f_handle:(\w+)$/gm;

/** The file handles of the watches on a device (major:minor), from the fdinfo of an inotify instance. */
export function handlesIn(fdinfo: string, device: string): string[] {
  const [major = 0, minor = 0] = device.split(':').map(Number);
  // MKDEV of linux/kdev_t.h.
  const wanted = (major * 2 ** 20 + minor).toString(16);
  return [...fdinfo.matchAll(WATCH)].flatMap(([, on, handle = '']) =>
    on === wanted ? [handle] : [],
  );
}

/** The names on the way from a volume's root to whatever is mounted on it, in one mount namespace. Hidden mounts count too. */
export function mountedNamesIn(mountinfo: string, device: string): string[] {
  const mounts = parseMountinfo(mountinfo);
  return mounts
    .filter((ours) => ours.device === device)
    .flatMap(({ root, mountPoint }) => {
      const top = mountPoint === '/' ? '/' : `${mountPoint}/`;
      const below = mounts.filter((other) => other.mountPoint.startsWith(top));
      return below.flatMap((other) =>
        `${root}/${other.mountPoint.slice(top.length)}`.split('/').filter(Boolean).slice(1),
      );
    });
}

/** What a process was watching when it had used so much processor time. */
interface Searched {
  readonly timeNs: bigint;
  readonly handles: readonly string[];
}

/** Remembers each process, since one that has not run cannot have changed its watches. */
export class ProcSearch {
  readonly #device: string;
  readonly #processes = new Map<number, Searched>();
  #handles: ReadonlySet<string> | undefined;

  /** `device`: major:minor. */
  constructor(device: string) {
    this.#device = device;
  }

  /** Searches the processes of some threads, or all. Returns the handles of all watches, unless they are the same as last time. */
  watches(threads?: readonly number[]): string[] | undefined {
    const before = this.#handles;
    for (const thread of threads ?? []) this.#search(processOf(thread));
    let handles = this.#allHandles();
    // A watch that a process has lost may live on in its child.
    const hasLost = before !== undefined && !before.isSubsetOf(handles);
    if (threads === undefined || before === undefined || hasLost) {
      for (const pid of new Set([...allProcesses(), ...this.#processes.keys()])) this.#search(pid);
      handles = this.#allHandles();
    }
    this.#handles = handles;
    return before?.size === handles.size && before.isSubsetOf(handles) ? undefined : [...handles];
  }

  /** See {@link mountedNamesIn}; of all namespaces. */
  mountedNames(): string[] {
    const tables = new Map<string, number>();
    // A process sees only the mounts below its own root.
    for (const pid of allProcesses())
      tables.getOrInsert(`${link(`/proc/${pid}/ns/mnt`)} ${link(`/proc/${pid}/root`)}`, pid);
    const names = tables
      .values()
      .flatMap((pid) => mountedNamesIn(procText(pid, 'mountinfo'), this.#device));
    return [...new Set(names)];
  }

  #allHandles(): Set<string> {
    return new Set(this.#processes.values().flatMap(({ handles }) => handles));
  }

  #search(pid: number): void {
    const timeNs = pid > 0 ? processorTimeNs(pid) : undefined;
    if (timeNs === undefined) this.#processes.delete(pid);
    else if (timeNs !== this.#processes.get(pid)?.timeNs) {
      const handles = list(`/proc/${pid}/fd`)
        .filter((descriptor) => link(`/proc/${pid}/fd/${descriptor}`) === 'anon_inode:inotify')
        .flatMap((descriptor) => handlesIn(procText(pid, `fdinfo/${descriptor}`), this.#device));
      this.#processes.set(pid, { timeNs, handles });
    }
  }
}

function allProcesses(): number[] {
  return list('/proc').map(Number).filter(Number.isInteger);
}

/** 0 if the thread has ended. */
function processOf(thread: number): number {
  return Number(/\nTgid:\s(\d+)/.exec(procText(thread, 'status'))?.[1] ?? 0);
}

/** Empty for a process that has ended, or may not be looked at; as the next. */
function list(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

function link(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}
