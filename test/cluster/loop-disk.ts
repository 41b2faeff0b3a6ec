/** A disk for tests: ext4 on a loop device, which can hang and lose its power. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, renameSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const CUT = fileURLToPath(new URL('../lab/power-cut.pl', import.meta.url));

/** What was not flushed to an ext4 file system is lost, and all fails until it is mounted again. */
export function cutPower(mountPoint: string): void {
  execFileSync('perl', [CUT, mountPoint]);
}

/** A mount namespace that was made meanwhile keeps an unmounted file system alive, and the same image would give that one again. */
export function replaceByCopy(image: string): void {
  execFileSync('cp', ['--sparse=always', image, `${image}.new`]);
  renameSync(`${image}.new`, image);
}

/** It is mounted at `path` from the start, and its image lies beside that. */
export class LoopDisk {
  readonly path: string;

  /** `size`: as truncate(1) reads it. */
  constructor(path: string, size: string) {
    this.path = path;
    mkdirSync(path, { recursive: true });
    execFileSync('truncate', ['-s', size, `${path}.image`]);
    execFileSync('mkfs.ext4', [
      '-q',
      '-F',
      '-m',
      '0',
      '-E',
      'lazy_journal_init=1',
      `${path}.image`,
    ]);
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

  /** See {@link cutPower}. */
  cutPower(): void {
    cutPower(this.path);
  }

  /** Mounts what has reached the image, as after a boot. */
  remount(): void {
    execFileSync('umount', ['-l', this.path]);
    replaceByCopy(`${this.path}.image`);
    this.mount();
  }

  /** Writes wait until {@link thaw}. */
  freeze(): void {
    execFileSync('fsfreeze', ['-f', this.path]);
  }

  thaw(): void {
    execFileSync('fsfreeze', ['-u', this.path]);
  }
}
