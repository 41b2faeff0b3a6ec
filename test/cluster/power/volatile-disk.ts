/** A disk for power cuts. A plain loop device keeps every write that has reached it, flushed or not; this one does not. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { closeSync, constants, mkdirSync, openSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orThrow } from '../../../packages/linux/src/libc.ts';
import { mount } from '../../../packages/linux/src/mounts.ts';
import { setXattr } from '../../../packages/linux/src/xattrs.ts';
import { failDisk, makeExt4 } from '../loop-disk.ts';

const DEVICE = join(import.meta.dirname, 'device.main.ts');

/** The first seed of power cuts. */
export const SEED = Number(process.env['HOLDFAST_SEED'] ?? 1);
let nextSeed = SEED;

/**
 * Cuts the power of the {@link VolatileDisk}s at these mount points, from any process. Each keeps what was flushed, and parts
 * of the rest: see `survivors`. Everything fails until they are mounted again.
 */
export function cutPower(mountPoints: readonly string[], seed = nextSeed++): void {
  for (const path of mountPoints)
    orThrow(setXattr(`${path}.device`, 'user.cut', Buffer.from(String(seed))));
  // Not earlier: ext4 flushes the disk when it shuts down.
  for (const path of mountPoints) failDisk(path);
}

/** ext4 on a disk with a volatile write cache. It is mounted at `path` from the start, and its files lie beside that. */
export class VolatileDisk {
  readonly path: string;
  readonly #device: string;
  readonly #image: string;

  /** `trace`: a file that gets all writes and flushes until the first unmount, from an empty disk on. */
  constructor(path: string, mebibytes: number, trace?: string) {
    this.path = path;
    this.#device = `${path}.device`;
    this.#image = `${path}.image`;
    mkdirSync(path, { recursive: true });
    for (const file of [this.#device, this.#image]) writeFileSync(file, '');
    truncateSync(this.#image, mebibytes * 2 ** 20);
    this.#powerOn(trace);
    makeExt4(this.#device);
    this.#mount();
  }

  /** Whoever opens the device waits until its program has started. */
  #powerOn(trace?: string): void {
    const fuse = openSync('/dev/fuse', 'r+');
    try {
      const data = `fd=${fuse},rootmode=${constants.S_IFREG.toString(8)},user_id=0,group_id=0`;
      orThrow(mount('volatile-disk', this.#device, { type: 'fuse', flags: 0, data }));
      const args = [DEVICE, this.#image, ...(trace === undefined ? [] : [trace])];
      spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit', fuse] }).unref();
    } finally {
      closeSync(fuse);
    }
  }

  #mount(): void {
    execFileSync('mount', ['-o', 'loop,noinit_itable', this.#device, this.path]);
  }

  /** Also while it is in use, or not mounted. */
  unmount(): void {
    for (const path of [this.path, this.#device]) spawnSync('umount', ['-l', path]);
  }

  /** Mounts what {@link cutPower} has left, as after a boot. */
  remount(): void {
    this.unmount();
    this.#powerOn();
    this.#mount();
  }
}
