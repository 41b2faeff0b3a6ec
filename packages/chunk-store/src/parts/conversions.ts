/** Exchanges this peer's copy of a chunk for a part, or the other way round, as the chunk's first replica says. */
import { type ChunkId, HoldfastError } from '@holdfast/protocol';
import type { ChunkPlace } from '../chunk-index.ts';
import type { CopyCondition } from '../copy-check.ts';
import type { CopyPlaces } from '../disks/copy-places.ts';
import type { Disks } from '../disks/disks.ts';
import type { PeerStore } from '../peer-store.ts';
import type { NewRecord } from '../segment-writer.ts';
import { TIER_LIMITS } from '../tiers/limits.ts';

/** Claims that are remembered. Each peer converts a few chunks at a time, and a claim that is forgotten only fails. */
const CLAIMS_MAX = 4_096;

/** One run of a conversion, which has looked at the chunk here. */
export interface ConversionClaim {
  readonly chunk: ChunkId;
  readonly token: string;
  /** Throws unless the converting peer has the same map as this one. */
  readonly checkEpoch: () => void;
}

/**
 * Only the last run that has looked at a chunk may change it, and only under the same map. A map names one peer that converts the
 * chunk, so two runs never act on what the other has outdated. Each exchange is one record that replaces another.
 */
export class Conversions {
  readonly #disks: Disks;
  readonly #places: CopyPlaces;
  readonly #store: Pick<PeerStore, 'check' | 'isFreed'>;
  /** The oldest first. */
  readonly #tokens = new Map<ChunkId, string>();

  constructor(disks: Disks, places: CopyPlaces, store: Pick<PeerStore, 'check' | 'isFreed'>) {
    this.#disks = disks;
    this.#places = places;
    this.#store = store;
  }

  /** All records of this peer, a page of an index at a time. */
  async *pages(): AsyncGenerator<readonly [ChunkId, ChunkPlace][]> {
    for (const disk of this.#disks.members)
      for await (const page of disk.store.pages()) {
        yield page;
        if (!this.#disks.members.includes(disk)) break;
      }
  }

  /** What is here of a chunk. A copy is compressed first, since it may then be smaller than its parts would be. */
  async compressed(chunk: ChunkId): Promise<ChunkPlace | undefined> {
    const disk = this.#places.holderOf(chunk);
    const { part, packed, notes } = disk?.store.entry(chunk) ?? {};
    if (disk !== undefined && !part && !packed && !notes?.isIncompressible)
      await this.#places.move(chunk, disk, disk, 'compressed');
    return this.#places.holderOf(chunk)?.store.entry(chunk);
  }

  /** Ends all earlier claims, and tells what is here. `readData`: as CopyCheck.of. */
  claim({ chunk, token, checkEpoch }: ConversionClaim, readData: boolean): Promise<CopyCondition> {
    return this.#places.turns.run([chunk], async () => {
      checkEpoch();
      this.#tokens.delete(chunk);
      this.#tokens.set(chunk, token);
      const [oldest = chunk] = this.#tokens.keys();
      if (this.#tokens.size > CLAIMS_MAX) this.#tokens.delete(oldest);
      const [found] = await this.#store.check.of([chunk], readData);
      return found ?? { condition: 'missing' };
    });
  }

  /**
   * Stores a record in the place of what is here, or drops that, durably. Throws CONFLICT if the claim has ended, CHUNK_FREED,
   * CORRUPT for another chunk's bytes, and as ChunkStore.write. `isUrgent`: the chunk lacks parts, so its copy may take the last space, as repair does.
   */
  exchange(
    { chunk, token, checkEpoch }: ConversionClaim,
    record?: NewRecord,
    isUrgent = false,
  ): Promise<void> {
    return this.#places.turns.run([chunk], async () => {
      checkEpoch();
      if (this.#tokens.get(chunk) !== token)
        throw new HoldfastError('CONFLICT', `another run converts chunk ${chunk}`);
      if (this.#store.isFreed(chunk))
        throw new HoldfastError('CHUNK_FREED', `chunk ${chunk} was deleted`);
      const holder = this.#places.holderOf(chunk);
      if (record === undefined) return holder?.run((store) => store.release([chunk]));
      const known = holder?.store.entry(chunk);
      if (known !== undefined && known.blocks.join() !== record.head.blocks.join())
        throw new HoldfastError('CORRUPT', `chunk ${chunk} is here already with other bytes`);
      const disk = holder ?? this.#places.targets('hdd', record.bytes.length)[0];
      const { freeBytes = 0, totalBytes = 1 } = disk?.store.lastSpace ?? {};
      // A whole volume that goes back to copies must not stop the writes of all others.
      const isShort = !record.head.part && freeBytes < totalBytes * TIER_LIMITS.spareShare;
      if (disk === undefined || (isShort && !isUrgent))
        throw new HoldfastError('ENOSPC', 'a peer has no space to turn parts into copies');
      await disk.run((store) => store.takeIn(record));
    });
  }
}
