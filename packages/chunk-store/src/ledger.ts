/** Notes each durable record in the index, in the counts of live and dead bytes, and in the digests. */
import { type ChunkId, HoldfastError } from '@holdfast/protocol';
import type { ChunkIndex, ChunkPlace, DeletionMarker, IndexChange } from './chunk-index.ts';
import type { PartitionDigests } from './digests.ts';
import { formOf, recordBytes, recordSize } from './record.ts';
import { markerOf } from './recovery.ts';
import type { SegmentSpace } from './segment-space.ts';
import type { Appended } from './segment-writer.ts';

/** What {@link Ledger} keeps up to date. */
export interface LedgerParts {
  readonly index: ChunkIndex;
  readonly space: SegmentSpace;
  readonly digests: PartitionDigests;
  readonly damaged: Set<ChunkId>;
}

interface Known {
  readonly place: ChunkPlace | undefined;
  readonly marker: DeletionMarker | undefined;
}

/** Enters durable records: index, live and dead bytes, digests. */
export class Ledger {
  readonly #parts: LedgerParts;

  constructor(parts: LedgerParts) {
    this.#parts = parts;
  }

  /** Called with one batch (not empty) after the other, in the order in which they were written. */
  async enter(batch: readonly Appended[]): Promise<void> {
    const { index, digests, damaged } = this.#parts;
    const changes = new Map<ChunkId, IndexChange>();
    const copiesBefore = new Map<ChunkId, number | undefined>();
    await index.enter(() => {
      // Read first: when that fails, nothing has been counted.
      const known = new Map(batch.map(({ append }) => this.#known(append.head.chunk)));
      for (const appended of batch) {
        const { chunk } = appended.append.head;
        const change = changes.get(chunk);
        const { place, marker } = change ?? known.get(chunk) ?? {};
        if (change === undefined) copiesBefore.set(chunk, place?.copies);
        this.#leave({ place, marker });
        changes.set(chunk, this.#arrive(appended, { place, marker }));
      }
      return { changes: [...changes.values()], ...endOf(batch) };
    });
    // Not earlier: until now readers found the old record, and would report its damage again.
    for (const { append } of batch)
      if (append.movedFrom === undefined) damaged.delete(append.head.chunk);
    // Behind the index: who sees a digest must find all of it in the listing.
    for (const { chunk, place } of changes.values())
      digests.changed(chunk, copiesBefore.get(chunk), place?.copies);
  }

  #known(chunk: ChunkId): [ChunkId, Known] {
    const { index } = this.#parts;
    return [chunk, { place: index.get(chunk), marker: index.marker(chunk) }];
  }

  /** What stood for the chunk until now does so no more. */
  #leave({ place, marker }: Known): void {
    const { space } = this.#parts;
    if (place !== undefined) space.removeCopy(place);
    if (marker === undefined) return;
    space.removeMarker(marker);
    space.drop(marker);
  }

  #arrive({ append, segment, offset }: Appended, before: Known): IndexChange {
    const { space } = this.#parts;
    const { kind, chunk, freedAt } = append.head;
    // One that was moved keeps the number that it got meanwhile.
    const { copies } = (append.movedFrom === undefined ? undefined : before.place) ?? append.head;
    if (kind === 'chunk') {
      const notes = append.notes ?? before.place?.notes;
      const place = { segment, offset, copies, ...formOf(append.head), ...(notes && { notes }) };
      space.addCopy(place);
      return { chunk, place };
    }
    const marker = markerOf({ kind, ...(freedAt !== undefined && { freedAt }) }, segment, before);
    space.retain(marker);
    // Counted as dead, a tombstone that is needed would have its segment rewritten for ever.
    if (!space.addMarker(marker)) space.dead(segment, recordBytes(0));
    return { chunk, marker };
  }
}

function endOf(batch: readonly Appended[]): { segment: number; end: number } {
  const last = batch.at(-1);
  if (last === undefined) throw new HoldfastError('INTERNAL', 'an empty batch was entered');
  return { segment: last.segment, end: last.offset + recordSize(last.append.head) };
}
