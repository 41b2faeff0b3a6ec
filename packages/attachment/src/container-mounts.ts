/** Finds out from /proc which volumes containers have mounted. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { FILE_SYSTEM_TYPE, isShortage, type MountEntry, parseMountinfo } from '@holdfast/protocol';
import type { MountRoot } from './mount-root.ts';
import type { ShownFolder } from './use-records.ts';

/**
 * Volumes that some mount namespace of this host has mounted by themselves, as containers do; only
 * processes that this one can see are asked (all of the host's when it runs in the host's own process
 * id namespace).
 */
export async function volumesInMountNamespaces(root: MountRoot): Promise<ReadonlySet<string>> {
  const own = await root.entry();
  const volumes = new Set<string>();
  if (own === undefined) return volumes;
  const seen = new Set<string>();
  for (const pid of processIds()) {
    for (const entry of mountsOf(pid, seen)) {
      // Bound from below the cluster's root: the first part of its folder is the volume.
      const volume = entry.device === own.device ? entry.root.split('/')[1] : '';
      if (volume) volumes.add(volume);
    }
  }
  return volumes;
}

/** A part of a Holdfast file system that a container of Docker has mounted. */
export interface ContainerMount {
  /** Of the container. */
  readonly id: string;
  /** '' for the root with all volumes. */
  readonly volume: string;
  /** Of the file system, major:minor. Each mount of Holdfast has its own. */
  readonly device: string;
  /** Where this process finds it. */
  readonly path: string;
}

/** Those of all containers whose processes this one can see. */
export function mountsOfContainers(): ContainerMount[] {
  const seen = new Set<string>();
  return processIds().flatMap((pid) => {
    const entries = mountsOf(pid, seen).filter(({ type }) => type === FILE_SYSTEM_TYPE);
    const id = entries.length === 0 ? undefined : containerOf(pid);
    if (id === undefined) return [];
    return entries.map(({ root, device, mountPoint }) => {
      const volume = root.split('/')[1] ?? '';
      return { id, volume, device, path: `/proc/${pid}/root${mountPoint}` };
    });
  });
}

/**
 * The processes of containers that have a folder, or a part of it, mounted. Never those that share their mounts with this process
 * or with the host's first. A container that binds a directory above has only a copy of the host's own mount, at a path that ends
 * like one of `places`, and does not count.
 */
export function holdersOf({ device, root }: ShownFolder, places: readonly string[]): number[] {
  const isOfFolder = (entry: MountEntry): boolean =>
    entry.device === device &&
    (root === '/' || entry.root === root || entry.root.startsWith(`${root}/`));
  const verdicts = new Map(['self', '1'].map((pid) => [namespaceOf(pid), false]));
  const own = ['self', '1'].flatMap((pid) => mountsOf(pid, new Set())).filter(isOfFolder);
  const paths = [...places, ...own.map(({ mountPoint }) => mountPoint)];
  const holds = (pid: string): boolean => {
    const namespace = namespaceOf(pid);
    if (namespace === undefined) return false;
    const verdict =
      verdicts.get(namespace) ??
      mountsOf(pid, new Set())
        .filter(isOfFolder)
        .some(({ mountPoint }) => !paths.some((path) => mountPoint.endsWith(path)));
    verdicts.set(namespace, verdict);
    return verdict;
  };
  return processIds().filter(holds).map(Number);
}

function namespaceOf(pid: string): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/mnt`);
  } catch (error) {
    if (isShortage(error)) throw error;
    return undefined; // it ended while we looked
  }
}

/** Docker names the control group of a container after its id. */
export function containerOf(pid: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/cgroup`, 'utf8')
      .match(/[0-9a-f]{64}/g)
      ?.at(-1);
  } catch (error) {
    if (isShortage(error)) throw error;
    return undefined; // it ended while we looked
  }
}

/** Of all processes that this one can see. */
export function processIds(): string[] {
  return readdirSync('/proc').filter((name) => /^\d+$/.test(name));
}

/** The mounts of a process, if its namespace is not among those seen already. */
function mountsOf(pid: string, seen: Set<string>): MountEntry[] {
  try {
    const namespace = readlinkSync(`/proc/${pid}/ns/mnt`);
    if (seen.has(namespace)) return [];
    seen.add(namespace);
    return parseMountinfo(readFileSync(`/proc/${pid}/mountinfo`, 'utf8'));
  } catch (error) {
    if (isShortage(error)) throw error;
    return []; // it ended while we looked
  }
}
