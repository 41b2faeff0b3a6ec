/** A disk for tests: ext4 on a loop device, which can hang and fail. For power cuts, see power/volatile-disk.ts. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const CUT = fileURLToPath(new URL('../lab/power-cut.pl', import.meta.url));

/** Shuts an ext4 file system down: everything fails until it is mounted again. */
export function failDisk(mountPoint: string): void {
  execFileSync('perl', [CUT, mountPoint]);
}

/** Makes an ext4 with blocks of 4 KiB and no reserve in a file of zeros. */
export function makeExt4(image: string): void {
  const options = ['-b', '4096', '-m', '0', '-E', 'lazy_itable_init=1,lazy_journal_init=1'];
  execFileSync('mkfs.ext4', ['-q', '-F', ...options, image]);
}

/** It is mounted at `path` from the start, and its image lies beside that. */
export class LoopDisk {
  readonly path: string;

  /** `size`: as truncate(1) reads it. */
  constructor(path: string, size: string) {
    this.path = path;
    mkdirSync(path, { recursive: true });
    execFileSync('truncate', ['-s', size, `${path}.image`]);
    makeExt4(`${path}.image`);
    this.mount();
  }

  mount(): void {
    execFileSync('mount', ['-o', 'loop,noinit_itable', `${this.path}.image`, this.path]);
  }

  /** Also while it is in use, or not mounted. */
  unmount(): void {
    spawnSync('fsfreeze', ['-u', this.path]);
    spawnSync('umount', ['-l', this.path]);
  }

  /** Writes wait until {@link thaw}. */
  freeze(): void {
    execFileSync('fsfreeze', ['-f', this.path]);
  }

  thaw(): void {
    execFileSync('fsfreeze', ['-u', this.path]);
  }
}
