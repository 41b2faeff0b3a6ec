/** Tells what is wrong with the block volumes that are attached through a mount, and gives up the I/O of one that is stalled. */
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterClient } from '@holdfast/client';
import {
  decodeGeometry,
  hasImageFailed,
  hasToGrow,
  IMAGE_BLOCK_BYTES,
  IMAGE_NAME,
  type ImageSpace,
  type ImageStall,
  type ImageTrouble,
  isImageFull,
  type MountEntry,
  parseMountinfo,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import type { MountServer } from '../server/mount-server.ts';
import { spacesAt } from './image-spaces.ts';
import type { KnownImages } from './known-images.ts';
import { imageRequests, stallOf } from './stalls.ts';

/** Milliseconds for learning a volume's size and that of its file system. */
const LOOK_MS = 2_000;
/** Between two looks whether the requests that were given up are answered. */
const POLL_MS = 100;

/** What {@link ImageWatch} works with. */
interface ImageWatchParts {
  readonly mountpoint: string;
  readonly images: KnownImages;
  readonly server: () => Pick<MountServer, 'inFlight' | 'makeStale'>;
  readonly client: Pick<ClusterClient, 'fileSystem' | 'volumes'>;
}

/** It lives in the mount daemon, because that runs wherever a volume is attached, and a volume driver need not. */
export class ImageWatch {
  readonly #parts: ImageWatchParts;
  /** For each open image, the size that it was last compared with, and whether it has to grow to that. */
  #compared = new Map<VolumeNumber, { readonly sizeBytes: number; readonly isSmaller: boolean }>();

  constructor(parts: ImageWatchParts) {
    this.#parts = parts;
  }

  /** How full the file systems are, by the volume's name. Waits only briefly. */
  async spaces(): Promise<Map<string, ImageSpace>> {
    const { images, mountpoint } = this.#parts;
    const paths = Array.from(images.open().values(), (name) => join(mountpoint, name));
    if (paths.length === 0) return new Map();
    const mounted = new Set(mountTable().map(({ mountPoint }) => mountPoint));
    const spaces = await spacesAt(paths.filter((path) => mounted.has(path)));
    return new Map(Array.from(spaces, ([path, space]) => [basename(path), space]));
  }

  /** The worst trouble of each volume that has any. Waits for the cluster only briefly. */
  async troubles(spaces: ReadonlyMap<string, ImageSpace> = new Map()): Promise<ImageTrouble[]> {
    const { images, mountpoint } = this.#parts;
    const open = images.open();
    this.#compared = new Map([...this.#compared].filter(([volume]) => open.has(volume)));
    if (open.size === 0) return [];
    const mounts = mountTable();
    const troubleOf = async ([number, volume]: [VolumeNumber, string]): Promise<ImageTrouble[]> => {
      const stall = this.stall(volume);
      if (stall !== undefined) return [{ volume, kind: 'stalled', ...stall }];
      const mount = mounts.find(({ mountPoint }) => mountPoint === join(mountpoint, volume));
      // It is being checked or grown.
      if (mount === undefined) return [];
      if (hasImageFailed(mount)) return [{ volume, kind: 'read-only' }];
      // In an outage the last comparison holds, and the status has a reason for the outage.
      await withDeadline('its size', LOOK_MS, (signal) =>
        this.#compare(number, volume, signal),
      ).catch(() => {});
      if (this.#compared.get(number)?.isSmaller) return [{ volume, kind: 'not-grown' }];
      const space = spaces.get(volume);
      return space !== undefined && isImageFull(space) ? [{ volume, kind: 'full' }] : [];
    };
    return (await Promise.all(Array.from(open, troubleOf))).flat();
  }

  async #compare(volume: VolumeNumber, name: string, signal: AbortSignal): Promise<void> {
    const { client } = this.#parts;
    const fileSystem = client.fileSystem();
    const sizeBytes = (await client.volumes.get(name, signal))?.policy.quotaBytes ?? 0;
    const last = this.#compared.get(volume);
    if (last?.sizeBytes === sizeBytes && !last.isSmaller) return;
    const context = { uid: 0, gid: 0, pid: 0, requestId: 0, signal };
    const { node } = await fileSystem.lookup({ volume, ino: ROOT_INODE }, IMAGE_NAME, context);
    // The kernel empties the journal after it has grown a file system, so the image has the present superblock.
    const block = Buffer.concat(await fileSystem.read(node, 0, IMAGE_BLOCK_BYTES, context));
    const isSmaller = hasToGrow(decodeGeometry(block), sizeBytes);
    this.#compared.set(volume, { sizeBytes, isSmaller });
  }

  /** Undefined unless the volume is attached here and stalled. */
  stall(name: string): ImageStall | undefined {
    const { images, server } = this.#parts;
    const volume = images.openNamed(name);
    if (volume === undefined) return undefined;
    return stallOf(imageRequests(server().inFlight, volume), performance.now());
  }

  /**
   * Fails all I/O on a stalled image from now on, which for its file system is a power cut. Resolves to true when none is under way any more,
   * and to false if it does nothing. That is so while the shard is silent, which might apply a write after the next attach.
   */
  async abort(name: string): Promise<boolean> {
    const { images, server } = this.#parts;
    const [volume, stall] = [images.openNamed(name), this.stall(name)];
    if (volume === undefined || stall === undefined || stall.cause === 'shard') return false;
    server().makeStale(volume);
    const begun = imageRequests(server().inFlight, volume);
    while (begun.some(({ isAnswered }) => !isAnswered)) await sleep(POLL_MS);
    return true;
  }
}

function mountTable(): MountEntry[] {
  return parseMountinfo(readFileSync('/proc/self/mountinfo', 'utf8'));
}
