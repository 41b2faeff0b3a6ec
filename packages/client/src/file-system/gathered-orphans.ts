/** Gathers the files that a program removes one after the other, so that one step releases many. */
import type { VolumeNumber } from '@holdfast/protocol';

/** Milliseconds for which orphans gather. `rm -rf` removes some dozen in that time. */
export const GATHER_MS = 10;
/** The same in a volume that several hosts change, where each release is a commit. A change that needs the space waits for it. */
export const CONTENDED_GATHER_MS = 250;

/** Releases the orphans with these keys. */
type Release = (keys: readonly string[]) => Promise<void>;

/** Releases the first orphan after a pause at once, and later ones at intervals. */
export class GatheredOrphans {
  readonly #release: Release;
  readonly #intervalMs: number;
  /** Only volumes that are gathering. */
  readonly #volumes = new Map<VolumeNumber, { keys: string[]; readonly timer: NodeJS.Timeout }>();

  /** `intervalMs`: milliseconds for which orphans gather. */
  constructor(release: Release, intervalMs: number) {
    this.#intervalMs = intervalMs;
    this.#release = release;
  }

  add(volume: VolumeNumber, key: string): void {
    const gathering = this.#volumes.get(volume);
    if (gathering !== undefined) {
      gathering.keys.push(key);
      return;
    }
    const timer = setTimeout(() => {
      if (this.release(volume) === undefined) this.#volumes.delete(volume);
      else timer.refresh();
    }, this.#intervalMs).unref();
    this.#volumes.set(volume, { keys: [], timer });
    void this.#release([key]);
  }

  /** Releases the gathered orphans now. Returns undefined if there are none. */
  release(volume: VolumeNumber): Promise<void> | undefined {
    const keys = this.#volumes.get(volume)?.keys;
    return keys === undefined || keys.length === 0 ? undefined : this.#release(keys.splice(0));
  }

  close(): void {
    for (const { timer } of this.#volumes.values()) clearTimeout(timer);
    this.#volumes.clear();
  }
}
