/** Which volumes may show the same chunks, because they were cloned from each other. */
import type { VolumeRecord } from '../cluster/cluster.ts';
import type { VolumeNumber } from '../ids.ts';

/** The nearest volume that a clone descends from and that still exists; if there is none, the first of its family. */
export function parentOf({ from }: Pick<VolumeRecord, 'from'>): VolumeNumber | undefined {
  return from?.ancestor ?? from?.volume;
}

/** The relations among all volumes of a cluster. */
export class CloneFamilies {
  readonly #volumes: ReadonlyMap<VolumeNumber, VolumeRecord>;
  readonly #clones: ReadonlyMap<VolumeNumber | undefined, readonly VolumeRecord[]>;

  constructor(volumes: readonly VolumeRecord[]) {
    this.#volumes = new Map(volumes.map((volume) => [volume.number, volume]));
    this.#clones = Map.groupBy(volumes, parentOf);
  }

  /** A volume, and those that it descends from, nearest first. It may inherit chunks of any of them. */
  lineageOf(volume: VolumeRecord): VolumeRecord[] {
    const lineage = [volume];
    for (const one of lineage) {
      const parent = this.#volumes.get(parentOf(one) as VolumeNumber);
      if (parent !== undefined) lineage.push(parent);
    }
    return lineage;
  }

  /** The clones of a volume, their clones, and so on. */
  descendantsOf(volume: VolumeNumber): VolumeRecord[] {
    const found = [...(this.#clones.get(volume) ?? [])];
    for (const { number } of found)
      for (const clone of this.#clones.get(number) ?? []) found.push(clone);
    return found;
  }

  /** All volumes with the same first ancestor, the volume among them. Any of them may hold a shared chunk. */
  familyOf(volume: VolumeRecord): VolumeRecord[] {
    const oldest = this.lineageOf(volume).at(-1) ?? volume;
    const deleted = parentOf(oldest);
    return deleted === undefined
      ? [oldest, ...this.descendantsOf(oldest.number)]
      : this.descendantsOf(deleted);
  }
}
