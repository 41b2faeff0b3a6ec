/** The inodes that programs of one host have heard of. */
import type { FileKind } from '@holdfast/protocol';

const ROOT = 1;

/** Numbers and kinds. */
export class KnownInodes {
  readonly #kinds = new Map<number, FileKind>([[ROOT, 'directory']]);

  readonly #made: number[] = [];

  learn(found: ReadonlyMap<number, FileKind>): void {
    for (const [ino, kind] of found) {
      this.#kinds.delete(ino);
      this.#kinds.set(ino, kind);
    }
  }

  isFile(ino: number): boolean {
    return this.#kinds.get(ino) === 'file';
  }

  isSymlink(ino: number): boolean {
    return this.#kinds.get(ino) === 'symlink';
  }

  /** The session has made these. */
  made(ino: number): void {
    this.#made.push(ino);
  }

  /** The directory that was made last. */
  get own(): number | undefined {
    return this.#made.findLast((ino) => this.#kinds.get(ino) === 'directory');
  }

  /** Those that were heard of last, and the root. */
  directories(count: number): readonly number[] {
    const all = [...this.#kinds].filter(([, kind]) => kind === 'directory').map(([ino]) => ino);
    return [ROOT, ...all.slice(-count)];
  }

  /** The same of all kinds. */
  newest(count: number): readonly number[] {
    return [ROOT, ...[...this.#kinds.keys()].slice(-count)];
  }

  /** The session has ended. */
  forget(): void {
    this.#made.length = 0;
    this.#kinds.clear();
  }
}
