/** A small ext4 on a loop device that can encrypt, and whose raw bytes can be searched. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { forgetKeySource } from '../../packages/encryption/src/key-source.ts';
import { keyStateOf } from '../../packages/encryption/src/locked.ts';

/** It is mounted from the start. */
export class EncryptingDisk {
  readonly path: string;
  readonly #image: string;

  /** `features`: as `mkfs.ext4 -O` takes them. */
  constructor(path: string, features = 'encrypt') {
    this.path = path;
    this.#image = `${path}.img`;
    mkdirSync(path, { recursive: true });
    execFileSync('truncate', ['-s', '512M', this.#image]);
    execFileSync('mkfs.ext4', ['-q', '-F', '-m', '0', '-O', features, this.#image]);
    this.#mount('rw');
  }

  #mount(mode: string): void {
    execFileSync('mount', ['-o', `loop,${mode}`, this.#image, this.path]);
  }

  /** What a boot does: all is written, and the kernel forgets the keys. */
  remount(mode: 'rw' | 'ro' = 'rw'): void {
    // A file system that lives on elsewhere is left clean only by this.
    execFileSync('mount', ['-o', 'remount,ro', this.path]);
    execFileSync('umount', [this.path]);
    // A mount namespace that was made meanwhile keeps it alive, and the same image would give that one again.
    execFileSync('cp', ['--sparse=always', this.#image, `${this.#image}.new`]);
    renameSync(`${this.#image}.new`, this.#image);
    this.#mount(mode);
  }

  /** Those of the texts that a thief would find. */
  find(texts: readonly string[]): string[] {
    const raw = readFileSync(this.#image);
    return texts.filter((text) => raw.includes(text));
  }

  /** Also removes what this machine has noted of the keys of its directories, two levels deep. */
  async close(): Promise<void> {
    const below = (path: string): string[] =>
      readdirSync(path, { withFileTypes: true })
        .filter((one) => one.isDirectory())
        .map(({ name }) => join(path, name));
    for (const path of below(this.path).flatMap((one) => [one, ...below(one)])) {
      const identifier = keyStateOf(path)?.identifier;
      if (identifier !== undefined) await forgetKeySource(identifier);
    }
    execFileSync('umount', [this.path]);
    rmSync(this.#image);
  }
}
