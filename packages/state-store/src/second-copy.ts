/** Keeps a second copy of a database, while no other peer has one. */
import { isSecondCopySound, makeSecondCopy, removeSecondCopy } from '@holdfast/durable';
import type { EnospcRetry } from './enospc-retry.ts';

/** Options of {@link SecondCopy}. */
export interface SecondCopyOptions {
  readonly path: string;
  readonly room: EnospcRetry;
  /** Whether no other peer has what is in the database. */
  readonly isOnlyCopy: () => boolean;
  /** The database is damaged, or is being closed: it must not take the place of its copy. */
  readonly isVoid: () => boolean;
}

/** Keeps a second copy of a database on the same disk, while no other peer has its content. */
export class SecondCopy {
  readonly #options: SecondCopyOptions;
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  #isDamaged = false;

  constructor(options: SecondCopyOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the copy has all that was flushed before the call; also when none is needed, or the disk has
   * too little room for one. Throws CORRUPT when the database is damaged.
   */
  renew(): Promise<void> {
    // One that runs may have begun too early; the next serves all who ask meanwhile.
    this.#next ??= this.ended().then(() => {
      this.#next = undefined;
      this.#running = this.#renew();
      return this.#running;
    });
    return this.#next;
  }

  /** Resolves when nothing is being copied. */
  async ended(): Promise<void> {
    await this.#running.catch(() => {});
  }

  async #renew(): Promise<void> {
    const { path, room, isOnlyCopy, isVoid } = this.#options;
    if (isVoid()) return;
    const isPossible = isOnlyCopy() && (await room.isAmple());
    if (this.#isDamaged || !isPossible) await removeSecondCopy(path);
    this.#isDamaged = false;
    if (!isPossible) return;
    try {
      await makeSecondCopy(path, () => !isVoid());
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
      await removeSecondCopy(path);
    }
  }

  /** Reads the copy, and makes it anew when it is damaged. */
  async inspect(rest: (bytes: number) => Promise<void>): Promise<void> {
    await this.ended();
    this.#isDamaged = !(await isSecondCopySound(this.#options.path, rest));
    if (this.#isDamaged) await this.renew();
  }
}
