/** Keeps a mounted image frozen for snapshots. */
import { open } from 'node:fs/promises';
import { constants } from 'node:os';
import { ioctl } from '@holdfast/linux/ioctl';
import { syncfs } from '@holdfast/linux/syncfs';
import { FREEZE_MS_MAX, HoldfastError } from '@holdfast/protocol';
import { FIFREEZE, FITHAW } from './freeze.ts';

const { EBUSY } = constants.errno;

/**
 * The freeze of one file system, for all who ask for it. A hook may have frozen it already, with fsfreeze(8). That serves as well, and
 * is left for the hook to thaw. A hook may also thaw it at any time, so the kernel is asked again for each request.
 */
export class HeldFreeze {
  readonly #onNews: () => void;
  readonly #asked = new Set<string>();
  #met = new Set<string>();
  #change = Promise.withResolvers<void>();
  #end: 'asked' | 'overdue' | undefined;

  /** `onNews` is called when {@link hasMet} may answer differently. */
  constructor(onNews: () => void) {
    this.#onNews = onNews;
  }

  get isFrozen(): boolean {
    return this.#met.size > 0;
  }

  /** Adds a request, unless it is known. */
  ask(id: string): void {
    if (this.#asked.has(id)) return;
    this.#asked.add(id);
    this.#change.resolve();
  }

  /** Whether the file system was found frozen after that request had come, and is still held. */
  hasMet(id: string): boolean {
    return this.#met.has(id);
  }

  /** Makes {@link keep} thaw and resolve. */
  end(why: 'asked' | 'overdue' = 'asked'): void {
    this.#end ??= why;
    this.#change.resolve();
  }

  /** Freezes the file system at a directory until {@link end}, and for FREEZE_MS_MAX at most. Throws CONFLICT, and as open(2). */
  async keep(directory: string): Promise<'asked' | 'overdue'> {
    if (this.#end !== undefined) return this.#end;
    await using root = await open(directory);
    // Programs go on while most of the page cache is written back.
    await syncfs(root.fd);
    let isOwn = false;
    let limit: NodeJS.Timeout | undefined;
    try {
      while (this.#end === undefined) {
        const asked = new Set(this.#asked);
        this.#change = Promise.withResolvers();
        const result = await ioctl(root.fd, FIFREEZE);
        if (result < 0 && result !== -EBUSY)
          throw new HoldfastError('CONFLICT', `the kernel refuses it (errno ${-result})`);
        isOwn ||= result === 0;
        limit ??= setTimeout(() => this.end('overdue'), FREEZE_MS_MAX);
        this.#meet(asked);
        await this.#change.promise;
      }
      return this.#end;
    } finally {
      clearTimeout(limit);
      this.#meet(new Set());
      if (isOwn) await ioctl(root.fd, FITHAW);
    }
  }

  #meet(ids: Set<string>): void {
    this.#met = ids;
    this.#onNews();
  }
}
