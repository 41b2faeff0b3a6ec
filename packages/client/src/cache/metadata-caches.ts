/** Keeps a metadata cache for each volume, and limits their size. */
import { budgeted } from '@holdfast/memory/budget';
import type { VolumeNumber } from '@holdfast/protocol';
import { MetadataCache } from './metadata-cache.ts';

/** Limit on the total size of all caches. Above it, the least recently used volume is evicted. */
const KEPT_MAX = budgeted(262_144);

/** The metadata cache of each volume. */
export class MetadataCaches {
  readonly #volumes = new Map<VolumeNumber, MetadataCache>();
  /** Each cache's size at its last use, least recently used first. */
  readonly #sizes = new Map<VolumeNumber, number>();
  #size = 0;
  #last: VolumeNumber | undefined;

  /**
   * A volume's cache. It is the same object for the life of the process, because it tracks changes.
   */
  of(volume: VolumeNumber): MetadataCache {
    const metadataCache = this.#volumes.getOrInsertComputed(volume, () => new MetadataCache());
    // The cache that was handed out last may have grown since.
    if (this.#last !== undefined) this.#count(this.#last);
    if (this.#last !== volume) {
      this.#uncount(volume);
      this.#count(volume);
      this.#last = volume;
    }
    if (this.#size > KEPT_MAX) this.#makeSpace();
    return metadataCache;
  }

  #makeSpace(): void {
    for (const oldest of this.#sizes.keys()) {
      if (this.#size <= KEPT_MAX || oldest === this.#last) return;
      this.forget(oldest);
    }
  }

  #count(volume: VolumeNumber): void {
    const size = this.#volumes.get(volume)?.size ?? 0;
    this.#size += size - (this.#sizes.get(volume) ?? 0);
    this.#sizes.set(volume, size);
  }

  #uncount(volume: VolumeNumber): void {
    this.#size -= this.#sizes.get(volume) ?? 0;
    this.#sizes.delete(volume);
  }

  /** Forgets all that is cached. */
  empty(): void {
    for (const volume of this.#volumes.keys()) this.forget(volume);
  }

  /** Forgets all that is cached of a volume. */
  forget(volume: VolumeNumber): void {
    this.#volumes.get(volume)?.forget();
    this.#uncount(volume);
  }
}
