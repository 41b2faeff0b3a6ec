/** Keeps a second copy of a database, while no other peer has one. */
import { isSecondCopySound, makeSecondCopy, removeSecondCopy } from '@holdfast/durable';
import type { EnospcRetry } from './enospc-retry.ts';

/** Options of {@link SecondCopy}. */
export interface SecondCopyOptions {
  readonly path: string;
  readonly enospcRetry: EnospcRetry;
  /** Whether no other peer has what is in the database. */
  readonly isOnlyCopy: () => boolean;
  /** Whether the database is damaged or closing, and so must not overwrite its copy. */
  readonly isInvalid: () => boolean;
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
   * Resolves when the copy has everything that was flushed before the call. Also resolves if no
   * copy is needed, or the disk lacks the free space for one. Throws CORRUPT if the database is
   * damaged.
   */
  renew(): Promise<void> {
    // A copy in progress may have begun too early. All callers meanwhile share the next one.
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
    const { path, enospcRetry, isOnlyCopy, isInvalid } = this.#options;
    if (isInvalid()) return;
    const isPossible = isOnlyCopy() && (await enospcRetry.isAmple());
    if (this.#isDamaged || !isPossible) await removeSecondCopy(path);
    this.#isDamaged = false;
    if (!isPossible) return;
    try {
      await makeSecondCopy(path, () => !isInvalid());
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
      await removeSecondCopy(path);
    }
  }

  /** Scrubs the copy, and recreates it if it is damaged. */
  async inspect(rest: (bytes: number) => Promise<void>): Promise<void> {
    await this.ended();
    this.#isDamaged = !(await isSecondCopySound(this.#options.path, rest));
    if (this.#isDamaged) await this.renew();
  }
}
