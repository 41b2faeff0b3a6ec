/** Knows by this peer's map whether one host writes alone, and since when. */
import type { KnownOutage } from '@holdfast/metadata';
import type { MapCache } from './system/map-cache.ts';

/** Lives as long as the map. An outage counts as having begun when this process heard of it. */
export class OutageWatch {
  readonly #map: Pick<MapCache, 'current'>;
  #current: KnownOutage | undefined;

  constructor(map: Pick<MapCache, 'current' | 'onChange'>) {
    this.#map = map;
    this.#note();
    map.onChange(() => this.#note());
  }

  /** Undefined while all that is written gets two copies. */
  get current(): KnownOutage | undefined {
    return this.#current;
  }

  /** Whether the outage that began in this epoch is newer than the map here. */
  lacks(epoch: number): boolean {
    return epoch > (this.#map.current?.epoch ?? 0);
  }

  #note(): void {
    const epoch = this.#map.current?.singleSince;
    if (epoch === this.#current?.epoch) return;
    const beganNs = BigInt(Date.now()) * 1_000_000n;
    this.#current = epoch === undefined ? undefined : { epoch, beganNs };
  }
}
