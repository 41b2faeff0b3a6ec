/** Notifies the kernel and other listeners to drop what they cache of a volume. */
import {
  type FreezeBytes,
  type Invalidation,
  LIMITS,
  type NodeReference,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { Volumes } from '../admin/volumes.ts';
import type { FileData } from '../file-system/file-data.ts';

/** Extra milliseconds to wait for the kernel after its cached entries have expired. */
const KERNEL_MS = 1_000;

/** The listeners of FileSystem.onInvalidate and FileSystem.onLockWanted. */
export class Invalidations {
  readonly #listeners: ((what: Invalidation) => Promise<void>)[] = [];
  readonly #lockListeners: ((node: NodeReference) => Promise<void>)[] = [];
  /** Until then the kernel may still cache an earlier process's answers. */
  readonly #inheritedUntilMs = performance.now() + LIMITS.sessionTrustMs;
  readonly #data: FileData;
  readonly #volumes: Volumes;

  constructor({ data, volumes }: { readonly data: FileData; readonly volumes: Volumes }) {
    this.#data = data;
    this.#volumes = volumes;
  }

  listen(listener: (what: Invalidation) => Promise<void>): void {
    this.#listeners.push(listener);
  }

  listenForLocks(listener: (node: NodeReference) => Promise<void>): void {
    this.#lockListeners.push(listener);
  }

  /** Resolves when the locks of all files that were closed earlier have been released. */
  async lockWanted(node: NodeReference): Promise<void> {
    await Promise.all(this.#lockListeners.map((listener) => listener(node)));
  }

  /** Calls all listeners at once; resolves when they are done. */
  async tell(what: Invalidation): Promise<void> {
    await Promise.all(this.#listeners.map((listener) => listener(what)));
  }

  /** Drops a volume from the kernel's cache and from the extent cache. */
  forget(volume: VolumeNumber): Promise<void> {
    this.#data.forget(volume);
    return this.tell({ what: 'volume', volume });
  }

  /**
   * Like {@link forget}, but returns false once the kernel's entries have expired anyway. It may
   * first have to finish a call that waits for us. `validMs` is the longest validity that this
   * process has given them.
   */
  async forgetWithin(volume: VolumeNumber, validMs: number): Promise<boolean> {
    const expired = Promise.withResolvers<boolean>();
    const waitMs = Math.max(validMs, this.#inheritedUntilMs - performance.now()) + KERNEL_MS;
    const timer = setTimeout(() => expired.resolve(false), waitMs);
    try {
      return await Promise.race([this.forget(volume).then(() => true), expired.promise]);
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Asks the kernel to forget orphans, but only under a quota, where programs may need their space.
   */
  prune(orphans: readonly NodeReference[]): void {
    const nodes = orphans.filter(({ volume }) => {
      const { quotaBytes = 0, quotaInodes = 0 } = this.#volumes.knownByNumber(volume)?.policy ?? {};
      return quotaBytes > 0 || quotaInodes > 0;
    });
    if (nodes.length > 0) void this.tell({ what: 'orphans', nodes });
  }

  /**
   * Call after giving up on {@link forget}. Other hosts may change the volume once this resolves.
   */
  overdue(volume: VolumeNumber): Promise<void> {
    const freeze: FreezeBytes = async (node, offset, length) =>
      this.#data.freeze(await this.#volumes.byNumber(volume), node, offset, length);
    return this.tell({ what: 'overdue', volume, freeze });
  }
}
