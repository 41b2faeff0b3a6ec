/** What the caches and the times of a source's file systems are worth. */
import { readFile } from 'node:fs/promises';
import type { CacheTrust, SourceEntry } from '@holdfast/file-tree';
import { deviceNumber } from '@holdfast/linux/directories';
import type { MountEntry } from '@holdfast/protocol';

/** They never write a page back, so only the first store into a mapped page sets a file's times. */
const IN_MEMORY = ['tmpfs', 'ramfs'];
/** Only this host changes them. */
const LOCAL = ['ext2', 'ext3', 'ext4', 'xfs', 'btrfs', 'zfs', 'f2fs', 'overlay', ...IN_MEMORY];
const GLUSTERFS = 'fuse.glusterfs';

/** The file systems of a host, by their device numbers. One that is not among them gets the least trust. */
export class SourceFileSystems {
  readonly #types: ReadonlyMap<bigint, string>;
  readonly #brieflyCached: bigint | undefined;

  /** `brieflyCached`: a network file system for which {@link cachesBriefly} holds. */
  constructor(mounts: readonly MountEntry[], brieflyCached?: bigint) {
    this.#types = new Map(mounts.map((mount) => [deviceOf(mount), mount.type]));
    this.#brieflyCached = brieflyCached;
  }

  /** Whether other hosts can have the same files. */
  isShared(deviceId: bigint): boolean {
    const type = this.#types.get(deviceId);
    return type !== undefined && !LOCAL.includes(type);
  }

  trustOf(deviceId: bigint): CacheTrust {
    const isLocal = LOCAL.includes(this.#types.get(deviceId) ?? '');
    const hasCurrentAttributes = isLocal || deviceId === this.#brieflyCached;
    return { hasCurrentAttributes, hasCurrentPages: isLocal };
  }

  /** Whether the client keeps the content of small files for as long as their st_mtime stays: GlusterFS's quick-read does. */
  cachesByMtime(deviceId: bigint): boolean {
    return this.#types.get(deviceId) === GLUSTERFS;
  }

  /** Whether a write after `nowMs`, since the epoch, would give the entry another st_ctime. */
  showsWrites({ kind, deviceId, ctimeNs }: SourceEntry, nowMs: number): boolean {
    const type = this.#types.get(deviceId) ?? '';
    // Its clients send the times, and its servers keep the latest: posix_set_mdata_xattr in posix-metadata.c.
    if (type === GLUSTERFS) return ctimeNs < BigInt(nowMs) * 1_000_000n;
    return kind !== 'file' || !IN_MEMORY.includes(type);
  }
}

function deviceOf({ device }: MountEntry): bigint {
  const [major = 0, minor = 0] = device.split(':').map(Number);
  return deviceNumber(major, minor);
}

/**
 * Whether a device is a mount of GlusterFS that lets the kernel cache attributes for the usual second only. Its client shows its own
 * command line in the mount. `hostRoot`: where the mount points are found.
 */
export async function cachesBriefly(
  deviceId: bigint,
  mounts: readonly MountEntry[],
  hostRoot: string,
): Promise<boolean> {
  const mount = mounts.find(
    (one) => one.type === GLUSTERFS && one.root === '/' && deviceOf(one) === deviceId,
  );
  if (mount === undefined) return false;
  const line = await readFile(`${hostRoot}${mount.mountPoint}/.meta/cmdline`, 'utf8').catch(
    () => '',
  );
  return line.includes('--volfile') && !line.includes('--attr');
}
