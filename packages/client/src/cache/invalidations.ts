/** Notifies the kernel and other listeners to drop what they cache of a volume. */
import type { FreezeBytes, Invalidation, NodeReference, VolumeNumber } from '@holdfast/protocol';
import type { Volumes } from '../admin/volumes.ts';
import type { FileData } from '../file-system/file-data.ts';

/** The listeners of FileSystem.onInvalidate. */
export class Invalidations {
  readonly #listeners: ((what: Invalidation) => Promise<void>)[] = [];
  readonly #data: FileData;
  readonly #volumes: Volumes;

  constructor({ data, volumes }: { readonly data: FileData; readonly volumes: Volumes }) {
    this.#data = data;
    this.#volumes = volumes;
  }

  listen(listener: (what: Invalidation) => Promise<void>): void {
    this.#listeners.push(listener);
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
