/** Keeps a metadata cache for each volume, and limits their size. */
import type { VolumeNumber } from '@holdfast/protocol';
import { MetadataCache } from './metadata-cache.ts';

/** Volumes of which something is kept; of the longest unused all is forgotten. */
const VOLUMES_MAX = 32;
/** Names, and attributes, that are kept of all volumes. */
const KEPT_MAX = 262_144;

/** The metadata cache of each volume. */
export class MetadataCaches {
  readonly #volumes = new Map<VolumeNumber, MetadataCache>();
  /** The longest unused first. */
  readonly #used = new Set<VolumeNumber>();

  /** The one object that stands for a volume as long as the process lives: changes are counted there. */
  of(volume: VolumeNumber): MetadataCache {
    let metadataCache = this.#volumes.get(volume);
    if (metadataCache === undefined) {
      metadataCache = new MetadataCache();
      this.#volumes.set(volume, metadataCache);
    }
    if (this.#used.size === 1 && this.#used.has(volume)) return metadataCache;
    this.#used.delete(volume);
    this.#used.add(volume);
    for (const oldest of this.#used) {
      const isFull = this.#used.size > VOLUMES_MAX || this.#size > KEPT_MAX;
      if (!isFull || oldest === volume) break;
      this.#used.delete(oldest);
      this.#volumes.get(oldest)?.forget();
    }
    return metadataCache;
  }

  get #size(): number {
    let size = 0;
    for (const volume of this.#used) size += this.#volumes.get(volume)?.size ?? 0;
    return size;
  }

  /** Forgets all that is cached of a volume. */
  forget(volume: VolumeNumber): void {
    this.#volumes.get(volume)?.forget();
    this.#used.delete(volume);
  }
}
