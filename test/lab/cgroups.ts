/** Freezes the processes of a lab host, and limits their memory. */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { LabError } from './errors.ts';
import { waitFor } from './processes.ts';

/** Where the kernel's control groups are mounted. */
const CGROUP_ROOT = '/sys/fs/cgroup';

/** The hierarchies of version 1 that a kubelet uses. */
const OF_KUBELET = 'cpu cpuacct cpuset memory devices freezer blkio pids systemd'.split(' ');

/** For each hierarchy of version 1, the group below which a lab makes its own. */
export type ParentGroups = Readonly<Record<string, string>>;

/** The groups of this process in the hierarchies that a kubelet uses. Their limits then hold for all pods. Throws LabError on version 2. */
export function groupsForKubelets(): ParentGroups {
  const own = new Map<string, string>();
  for (const line of readFileSync('/proc/self/cgroup', 'utf8').split('\n')) {
    const [, controllers = '', group = ''] = line.split(':');
    for (const name of controllers.split(',')) own.set(name.replace('name=', ''), group);
  }
  const missing = OF_KUBELET.filter((name) => !own.has(name));
  if (missing.length > 0)
    throw new LabError(
      `Kubernetes in the lab needs control groups version 1: ${missing.join(', ')}`,
    );
  return Object.fromEntries(OF_KUBELET.map((name) => [name, own.get(name) ?? '']));
}

/**
 * The control groups of one host: all its processes and, below them, its containers, so that the
 * whole host can be stopped for a while. On version 1 that is a group in the freezer and memory
 * hierarchies; on version 2 one group with a leaf for the host's own processes, because there a
 * group with processes may not hand controllers to its children.
 */
export class HostCgroup {
  /** What the engine is told as its containers' parent, relative to /sys/fs/cgroup. */
  readonly parent: string;
  readonly #group: string;
  readonly #parents: ParentGroups | undefined;
  readonly #isVersion2 = existsSync(join(CGROUP_ROOT, 'cgroup.controllers'));

  /**
   * `group` is relative to the root of each hierarchy, for example `/holdfast-lab-x/h1`. With `parents`, it is relative to
   * these, and the host has a group in each of their hierarchies.
   */
  constructor(group: string, parents?: ParentGroups) {
    this.#parents = parents;
    this.#group = group;
    this.parent = this.#isVersion2 ? `${group}/containers` : group;
  }

  /** The folders whose cgroup.procs a process writes itself into to belong to the host. */
  get joined(): string[] {
    if (this.#isVersion2) return [join(CGROUP_ROOT, this.#group, 'host')];
    return (this.#parents === undefined ? ['freezer', 'memory'] : Object.keys(this.#parents))
      .filter((name) => existsSync(join(CGROUP_ROOT, name)))
      .map((name) => this.#folderIn(name));
  }

  #folderIn(hierarchy: string): string {
    return join(CGROUP_ROOT, hierarchy, this.#parents?.[hierarchy] ?? '', this.#group);
  }

  create(): void {
    for (const path of this.joined) mkdirSync(path, { recursive: true });
    if (this.#parents === undefined) return;
    // A new cpuset has no processors, and takes no process until it has.
    const cpuset = this.#folderIn('cpuset');
    for (const folder of [dirname(cpuset), cpuset])
      for (const file of ['cpuset.cpus', 'cpuset.mems'])
        writeFileSync(join(folder, file), readFileSync(join(dirname(folder), file)));
  }

  /**
   * Stops (true) or continues (false) every process of the host; returns when the kernel has done so,
   * or throws LabError after `patienceMs`: a process that waits for a FUSE daemon which is stopped
   * already cannot be stopped itself.
   */
  async freeze(frozen: boolean, patienceMs = 10_000): Promise<void> {
    const [file, wanted] = this.#isVersion2
      ? [join(CGROUP_ROOT, this.#group, 'cgroup.freeze'), frozen ? '1' : '0']
      : [join(this.#folderIn('freezer'), 'freezer.state'), frozen ? 'FROZEN' : 'THAWED'];
    if (!existsSync(file)) return;
    // Version 1 stays FREEZING while a process waits in the kernel and must be told again.
    await waitFor(
      `${this.#group} to be ${wanted}`,
      () => {
        writeFileSync(file, wanted);
        return this.#isVersion2
          ? this.#frozenEvent() === wanted
          : readFileSync(file, 'utf8').trim() === wanted;
      },
      patienceMs,
    );
  }

  /** Bytes that the host and its containers use now; 0 when the kernel does not count them. */
  get memoryBytes(): number {
    const file = this.#isVersion2
      ? join(CGROUP_ROOT, this.#group, 'memory.current')
      : join(this.#folderIn('memory'), 'memory.usage_in_bytes');
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0;
  }

  /** Limits the host and its containers to so many bytes, page cache included, until it ends. */
  limitMemory(bytes: number): void {
    const file = this.#isVersion2
      ? join(CGROUP_ROOT, this.#group, 'memory.max')
      : join(CGROUP_ROOT, 'memory', this.#group, 'memory.limit_in_bytes');
    writeFileSync(file, String(bytes));
  }

  /** Removes the groups of a host that has ended, its containers' groups included. */
  async remove(): Promise<void> {
    for (const path of hierarchies(this.#parents).map((root) => join(root, this.#group))) {
      // The last processes leave their groups a moment after they have ended.
      await waitFor(`${path} to be empty`, () => removeTree(path), 10_000);
    }
  }

  #frozenEvent(): string | undefined {
    const events = readFileSync(join(CGROUP_ROOT, this.#group, 'cgroup.events'), 'utf8');
    return /^frozen (\d)$/m.exec(events)?.[1];
  }
}

/** Removes a lab's own group, which is empty once its hosts are gone. */
export function removeLabGroup(group: string, parents?: ParentGroups): void {
  for (const root of hierarchies(parents)) removeTree(join(root, group));
}

/** The mounted hierarchies: one per controller on version 1, the root itself on version 2. */
function hierarchies(parents: ParentGroups | undefined): string[] {
  if (existsSync(join(CGROUP_ROOT, 'cgroup.controllers'))) return [CGROUP_ROOT];
  return readdirSync(CGROUP_ROOT).map((name) => join(CGROUP_ROOT, name, parents?.[name] ?? ''));
}

/** Removes a group and those below it, deepest first; false while one still holds a process. */
function removeTree(path: string): boolean {
  if (!existsSync(path)) return true;
  const children = readdirSync(path, { withFileTypes: true }).filter((entry) =>
    entry.isDirectory(),
  );
  const emptied = children.map((entry) => removeTree(join(path, entry.name)));
  if (emptied.includes(false)) return false;
  try {
    rmdirSync(path);
    return true;
  } catch {
    return !existsSync(path);
  }
}
