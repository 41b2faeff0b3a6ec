/** Watches what programs do on the mounts of this host. */

import { readMetrics } from '@holdfast/fuse-mount/metrics-socket';
import { HoldfastError } from '@holdfast/protocol';
import { startAdvice } from '@holdfast/runtime/installation';
import {
  activityBetween,
  type MountActivity,
  parseReading,
  type Reading,
} from './mount-activity.ts';
import { keeperPid, type MountPoint, mountPoint, mountsOf } from './mount-point.ts';
import { canonicalPath, isMounted, mountAround, mountedHere } from './mount-target.ts';

/** What one mount did between two looks. */
export interface MountStats {
  readonly mountpoint: string;
  /** Null until its daemon has answered twice. */
  readonly activity: MountActivity | null;
}

/** Mounts of this host, and what they said last. */
export class MountWatch {
  readonly #path: string | undefined;
  readonly #dataDirectory: string | undefined;
  #readings = new Map<string, { readonly atMs: number; readonly reading: Reading }>();

  /** Watches the mount around `path`; without that, those of `dataDirectory`; without both, all. */
  constructor(path: string | undefined, dataDirectory: string | undefined) {
    this.#dataDirectory = dataDirectory;
    this.#path = path;
  }

  /** What each mount did since the last call, sorted by path. Throws NOT_FOUND when there is none. */
  async next(): Promise<MountStats[]> {
    const mounts = this.#mounts().toSorted((a, b) => a.path.localeCompare(b.path));
    return Promise.all(mounts.map((mount) => this.#ask(mount)));
  }

  #mounts(): MountPoint[] {
    if (this.#path !== undefined || this.#dataDirectory === undefined) return mountsAt(this.#path);
    const mounts = mountsOf(this.#dataDirectory);
    if (mounts.length > 0) return mounts;
    throw new HoldfastError(
      'NOT_FOUND',
      `nothing of Holdfast is mounted with the data directory ${this.#dataDirectory}; give the path of a mount, or see 'holdfast doctor'`,
    );
  }

  async #ask({ path, stateDirectory }: MountPoint): Promise<MountStats> {
    const text = await readMetrics(stateDirectory);
    if (text === undefined) return { mountpoint: path, activity: null };
    const now = { atMs: performance.now(), reading: parseReading(text) };
    const before = this.#readings.get(path);
    this.#readings.set(path, now);
    if (before === undefined) return { mountpoint: path, activity: null };
    const seconds = (now.atMs - before.atMs) / 1_000;
    return { mountpoint: path, activity: activityBetween(before.reading, now.reading, seconds) };
  }
}

/** The mount in which a path lies, or all of this host. */
function mountsAt(path: string | undefined): MountPoint[] {
  const mounted = mountedHere();
  const paths =
    path === undefined
      ? mounted.map((entry) => entry.path)
      : [mountAround(canonicalPath(path), mounted) ?? path];
  const mounts = [...new Set(paths)]
    .filter((each) => isMounted(each, mounted))
    .map(mountPoint)
    // What containers and the volume driver see has no daemon of its own.
    .filter((mount) => keeperPid(mount) !== undefined);
  if (mounts.length > 0) return mounts;
  throw new HoldfastError(
    'NOT_FOUND',
    path === undefined
      ? `nothing of Holdfast is mounted on this host; ${startAdvice("see 'holdfast mount'")}`
      : `nothing of Holdfast is mounted at ${path}; give a path such as /mnt/cluster, or none for all mounts`,
  );
}
