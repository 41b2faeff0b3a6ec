/** Finds the copies that go to the bucket or come back, and exchanges bytes and stubs. It knows no bucket: its caller does. */
import { type ChunkId, HoldfastError } from '@holdfast/protocol';
import type { ChunkPlace } from '../chunk-index.ts';
import type { CopyPlaces } from '../disks/copy-places.ts';
import type { Disks } from '../disks/disks.ts';
import { lastUse } from './heat.ts';
import { TIER_LIMITS } from './limits.ts';

/** What is due for a copy of `length` bytes. */
export interface ArchiveTask {
  readonly chunk: ChunkId;
  readonly length: number;
  readonly task: 'archive' | 'bring-back';
}

/** Undefined if the copy is as it should be, or nothing is known of its volume yet. `now`: seconds since the epoch. */
function archiveTaskOf(
  chunk: ChunkId,
  { notes = {}, length, isStub }: Pick<ChunkPlace, 'notes' | 'length' | 'isStub'>,
  { now, hasSpace }: { readonly now: number; readonly hasSpace: boolean },
): ArchiveTask['task'] | undefined {
  const { archiveAfterMs, readBefore = 0 } = notes;
  if (archiveAfterMs === undefined) return undefined;
  if (archiveAfterMs === 0) return isStub ? 'bring-back' : undefined;
  const afterSeconds = archiveAfterMs / 1000;
  if (isStub) {
    const isHot = now - readBefore < Math.min(afterSeconds, TIER_LIMITS.hotSeconds);
    return isHot && hasSpace ? 'bring-back' : undefined;
  }
  const isUnused = now - lastUse(chunk, notes) >= afterSeconds;
  return isUnused && length >= TIER_LIMITS.archivedBytesMin ? 'archive' : undefined;
}

/** Whether a copy or a part is to go to the bucket. `now`: seconds since the epoch. */
export function isDueForArchive(chunk: ChunkId, place: ChunkPlace, now: number): boolean {
  return archiveTaskOf(chunk, place, { now, hasSpace: false }) === 'archive';
}

/** Each exchange is one record that replaces another, so after a crash the chunk has one of the two forms. */
export class Archiving {
  readonly #disks: Disks;
  readonly #places: CopyPlaces;

  constructor(disks: Disks, places: CopyPlaces) {
    this.#disks = disks;
    this.#places = places;
  }

  /** Goes through all copies, and yields what is due for each page of an index. `now`: seconds since the epoch. */
  async *due(now: number): AsyncGenerator<ArchiveTask[]> {
    for (const disk of this.#disks.members) {
      for await (const page of disk.store.pages()) {
        const hasSpace = this.#disks.members.some(
          ({ store: { lastSpace } }) =>
            lastSpace.freeBytes >= lastSpace.totalBytes * TIER_LIMITS.returnFreeShare,
        );
        let spareBytes = this.#spareBytes();
        yield page.flatMap(([chunk, place]) => {
          const task = archiveTaskOf(chunk, place, { now, hasSpace });
          if (task === 'bring-back') {
            if (place.length > spareBytes) return [];
            spareBytes -= place.length;
          }
          return task === undefined ? [] : { chunk, length: place.length, task };
        });
        if (!this.#disks.members.includes(disk)) break;
      }
    }
  }

  /** What may come back. An archive is often larger than the disks, and must not stop the writes of all volumes. */
  #spareBytes(): number {
    return this.#places
      .targets(undefined, 0)
      .reduce(
        (sum, { store: { lastSpace } }) =>
          sum + lastSpace.freeBytes - lastSpace.totalBytes * TIER_LIMITS.spareShare,
        0,
      );
  }

  /** Replaces a copy by a stub, durably. **The bucket must have the chunk.** Does nothing if it is gone. Throws as ChunkStore.write. */
  async dropBytes(chunk: ChunkId): Promise<void> {
    const disk = this.#places.holderOf(chunk);
    if (disk !== undefined) await this.#places.move(chunk, disk, disk, 'stub');
  }

  /** Replaces a stub by the chunk's bytes, durably. Does nothing if it is gone. Throws CORRUPT for other bytes, and as ChunkStore.write. */
  async takeBytes(chunk: ChunkId, fetched: Uint8Array): Promise<void> {
    const from = this.#places.holderOf(chunk);
    if (from === undefined) return;
    // A whole volume that comes back must not push busy data off the SSDs. What is hot rises by itself.
    const [to] = this.#places.targets(
      from.store.entry(chunk)?.notes?.class ?? 'hdd',
      fetched.length,
    );
    if (to === undefined) throw new HoldfastError('ENOSPC', 'no disk of this host takes data');
    await this.#places.move(chunk, from, to, { fetched });
  }
}
