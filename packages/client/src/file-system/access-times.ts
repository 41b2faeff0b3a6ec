/** Collects access times, and reports them to the cluster in batches. */
import {
  type Attributes,
  type FileAccess,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  movesAccessTime,
  type NodeReference,
  type VolumeNumber,
} from '@holdfast/protocol';

/** Milliseconds until access times are reported. Each report invalidates other hosts' caches. */
export const ACCESSES_KEPT_MS = 300_000;

/** Files read in one volume after which access times are reported at once. */
const ACCESSES_KEPT = 4096;

/** What {@link AccessTimes} works with. */
export interface AccessTimesOptions {
  /** Reports to the cluster. A HoldfastError is ignored, and these access times are dropped. */
  readonly tell: (volume: VolumeNumber, accesses: readonly FileAccess[]) => Promise<unknown>;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}

/**
 * Access times of files that were read on this host. This host sees them at once. The cluster gets
 * them in batches, so that a read does not become a write.
 */
export class AccessTimes {
  readonly #options: AccessTimesOptions;
  readonly #volumes = new Map<VolumeNumber, Map<InodeNumber, bigint>>();
  #timer: NodeJS.Timeout | undefined;
  #flushing: Promise<void> | undefined;

  constructor(options: AccessTimesOptions) {
    this.#options = options;
  }

  /** A program has read a file. */
  accessed({ volume, ino }: NodeReference): void {
    let files = this.#volumes.get(volume);
    if (files === undefined) {
      files = new Map();
      this.#volumes.set(volume, files);
    }
    files.set(ino, this.#options.nowNs());
    this.#timer ??= setTimeout(() => void this.flush(), ACCESSES_KEPT_MS).unref();
    if (files.size >= ACCESSES_KEPT) void this.flush();
  }

  /** The attributes with this host's unreported access time applied. */
  shown(volume: VolumeNumber, attributes: Attributes): Attributes {
    const readNs = this.#volumes.get(volume)?.get(attributes.ino);
    if (readNs === undefined || !movesAccessTime(attributes, readNs)) return attributes;
    return { ...attributes, atimeNs: readNs };
  }

  /** Forgets a volume's access times, as after a rollback. */
  forget(volume: VolumeNumber): void {
    this.#volumes.delete(volume);
  }

  /** Resolves when the cluster has the access times, or the report has failed. */
  flush(): Promise<void> {
    this.#flushing ??= this.#tellAll().finally(() => {
      this.#flushing = undefined;
    });
    return this.#flushing;
  }

  async #tellAll(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    await Promise.all([...this.#volumes].map(([volume, files]) => this.#tell(volume, files)));
  }

  async #tell(volume: VolumeNumber, files: Map<InodeNumber, bigint>): Promise<void> {
    const accesses = [...files].map(([ino, readNs]) => ({ ino, readNs }));
    try {
      for (let at = 0; at < accesses.length; at += LIMITS.accessesMax) {
        await this.#options.tell(volume, accesses.slice(at, at + LIMITS.accessesMax));
      }
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
    // They stayed visible during the report. A file that was read again is reported next time.
    for (const { ino, readNs } of accesses) if (files.get(ino) === readNs) files.delete(ino);
    if (files.size === 0 && this.#volumes.get(volume) === files) this.#volumes.delete(volume);
  }
}
