/** Collects access times, and reports them to the cluster in batches. */
import {
  type Attributes,
  type FileAccess,
  type InodeNumber,
  LIMITS,
  movesAccessTime,
} from '@holdfast/protocol';
import { leaveRefusal } from '../write-back/outcomes.ts';

/** Milliseconds until access times are reported. Each report invalidates other hosts' caches. */
export const ACCESSES_KEPT_MS = 300_000;

/** Files read after which access times are reported at once. */
const ACCESSES_KEPT = 4096;

/** What {@link AccessTimes} works with. */
export interface AccessTimesOptions {
  /** Reports to the cluster. A HoldfastError is ignored, and these access times are dropped. */
  readonly tell: (accesses: readonly FileAccess[]) => Promise<unknown>;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}

/**
 * Access times of one volume's files that were read on this host. This host sees them at once. The
 * cluster gets them in batches, so that a read does not become a write.
 */
export class AccessTimes {
  readonly #options: AccessTimesOptions;
  readonly #files = new Map<InodeNumber, bigint>();
  #timer: NodeJS.Timeout | undefined;
  #flushing: Promise<void> | undefined;

  constructor(options: AccessTimesOptions) {
    this.#options = options;
  }

  /** A program has read a file. */
  accessed(ino: InodeNumber): void {
    this.#files.set(ino, this.#options.nowNs());
    this.#timer ??= setTimeout(() => void this.flush(), ACCESSES_KEPT_MS).unref();
    if (this.#files.size >= ACCESSES_KEPT) void this.flush();
  }

  /** The attributes with this host's unreported access time applied. */
  shown(attributes: Attributes): Attributes {
    const readNs = this.#files.get(attributes.ino);
    if (readNs === undefined || !movesAccessTime(attributes, readNs)) return attributes;
    return { ...attributes, atimeNs: readNs };
  }

  /** Forgets the access times, as after a rollback. */
  forget(): void {
    this.#files.clear();
  }

  /** Resolves when the cluster has the access times, or the report has failed. */
  flush(): Promise<void> {
    this.#flushing ??= this.#tell().finally(() => {
      this.#flushing = undefined;
    });
    return this.#flushing;
  }

  async #tell(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const accesses = [...this.#files].map(([ino, readNs]) => ({ ino, readNs }));
    try {
      for (let at = 0; at < accesses.length; at += LIMITS.accessesMax)
        await this.#options.tell(accesses.slice(at, at + LIMITS.accessesMax));
    } catch (error) {
      leaveRefusal(error);
    }
    // They stayed visible during the report. A file that was read again is reported next time.
    for (const { ino, readNs } of accesses)
      if (this.#files.get(ino) === readNs) this.#files.delete(ino);
  }
}
