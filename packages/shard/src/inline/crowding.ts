/** Notices files that gather very many small writes, so that these are moved at once. */
import { type InodeOfShard, REGION_BYTES } from '@holdfast/metadata';
import { type Command, LIMITS, type OperationAnswer, type VolumeNumber } from '@holdfast/protocol';

/** One region of a file. */
export interface RegionOfFile {
  readonly file: InodeOfShard;
  readonly region: number;
}

/** Regions that are counted at a time; when there are more, counting begins anew. */
const REGIONS_COUNTED_MAX = 65_536;
/** What a small write counts that came in a chunk with others: no other look finds these, and each may keep a chunk. */
const PACKED_WRITE = 2;

/**
 * Counts small writes as they are applied, so that a region which gathers many is looked at at once
 * and not when its file has its turn: before it has so many pieces that writers are refused.
 */
export class Crowding {
  readonly #writesMax: number;
  readonly #onCrowding: () => void;
  readonly #counts = new Map<string, number>();
  readonly #crowding = new Map<VolumeNumber, Map<string, RegionOfFile>>();

  constructor(o: { readonly writesMax: number; readonly onCrowding: () => void }) {
    this.#writesMax = o.writesMax;
    this.#onCrowding = o.onCrowding;
  }

  /** Keeps up with what was applied. */
  applied({ operation, volume }: Command, answer: OperationAnswer): void {
    if (operation.op !== 'write-extents') return;
    const { ino, extents, append } = operation;
    const base = append ? (answer.offset ?? 0) : 0;
    for (const { offset, length, source } of extents) {
      if (source.kind === 'zero' || length > LIMITS.inlineBytesMax) continue;
      const region = Math.floor((base + offset) / REGION_BYTES);
      this.#count({ file: { volume, ino }, region }, source.kind === 'inline' ? 1 : PACKED_WRITE);
    }
  }

  /** A writer was refused because the region has too many pieces: a predecessor did not come round to it. */
  refused(crowded: RegionOfFile): void {
    this.#count(crowded, this.#writesMax);
  }

  #count(what: RegionOfFile, writes: number): void {
    const key = `${what.file.volume}/${what.file.ino}/${what.region}`;
    const count = (this.#counts.get(key) ?? 0) + writes;
    if (count < this.#writesMax) {
      if (this.#counts.size >= REGIONS_COUNTED_MAX) this.#counts.clear();
      this.#counts.set(key, count);
      return;
    }
    this.#counts.delete(key);
    const regions = this.#crowding.get(what.file.volume) ?? new Map<string, RegionOfFile>();
    if (regions.has(key)) return;
    this.#crowding.set(what.file.volume, regions.set(key, what));
    this.#onCrowding();
  }

  /** The volumes that have regions to look at, first the one that has waited longest. */
  volumes(): VolumeNumber[] {
    return [...this.#crowding.keys()];
  }

  /** A volume's regions to look at now, neighbours side by side; they are counted from 0 again. */
  take(volume: VolumeNumber): RegionOfFile[] {
    const regions = [...(this.#crowding.get(volume)?.values() ?? [])];
    this.#crowding.delete(volume);
    return regions.sort((a, b) => a.file.ino - b.file.ino || a.region - b.region);
  }

  /** Forgets everything. */
  clear(): void {
    this.#counts.clear();
    this.#crowding.clear();
  }
}
