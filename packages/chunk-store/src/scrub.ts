/** Reads everything that is stored, slowly, and reports chunks that have rotted. */
import type { ChunkId } from '@holdfast/protocol';
import { pause, type Rounds, type Workers } from '@holdfast/runtime';
import type { ChunkIndex, ChunkPlace } from './chunk-index.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import { recordSize } from './record.ts';
import type { RecordReader } from './record-reader.ts';
import type { SegmentSpace } from './segment-space.ts';

/** What {@link Scrub} works with. */
export interface ScrubParts {
  readonly index: ChunkIndex;
  readonly space: SegmentSpace;
  readonly reader: RecordReader;
  /** Told of a record that cannot be read. It may just have been moved. */
  readonly onDamage: (chunk: ChunkId, place: ChunkPlace) => void;
  /** Told of bytes that were read. */
  readonly onRead: (bytes: number) => void;
  readonly workers: Workers;
  /** Milliseconds within which everything is read. */
  readonly periodMs: number;
}

/**
 * Reads all that is stored, slowly, and checks it: what nobody asks for rots unseen otherwise. The index is
 * compared with what was written into it first. Goes on after a restart where it was. It leaves the disk
 * alone for most of the period, so that one with only cold data can sleep.
 */
export class Scrub {
  readonly #parts: ScrubParts;
  readonly #rounds: Rounds;

  constructor(parts: ScrubParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('scrub', CHUNK_STORE_LIMITS.scrubRestMs, async (signal) => {
      const [beganMs, isWhole] = [performance.now(), parts.index.scrubbed === ''];
      await this.round(signal);
      const leftMs = beganMs + parts.periodMs - performance.now();
      // A round that went on after a restart has read only a part.
      return Math.max(CHUNK_STORE_LIMITS.scrubRestMs, isWhole ? leftMs : 0);
    });
  }

  /** Goes round for ever. */
  start(): void {
    this.#rounds.start(CHUNK_STORE_LIMITS.scrubRestMs);
  }

  /** Ends after the record under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** Goes on after the last chunk that was read, up to the end. */
  async round(signal: AbortSignal): Promise<void> {
    const { index, reader, onDamage, onRead } = this.#parts;
    await index.verifyTables();
    await index.verify();
    let sinceNote = 0;
    for await (const [chunk, place] of this.#places()) {
      if (signal.aborted) return;
      if (!(await reader.isSound(chunk, place))) onDamage(chunk, place);
      const bytes = recordSize(place);
      onRead(bytes);
      sinceNote += bytes;
      if (sinceNote >= CHUNK_STORE_LIMITS.scrubNoteBytes) {
        await index.noteScrubbed(chunk);
        sinceNote = 0;
      }
      await pause((bytes / this.#bytesPerSecond()) * 1000, signal);
    }
    await index.noteScrubbed('');
  }

  async *#places(): AsyncGenerator<[ChunkId, ChunkPlace]> {
    const { index } = this.#parts;
    for await (const page of index.pages(index.scrubbed)) yield* page;
  }

  #bytesPerSecond(): number {
    const { space, periodMs } = this.#parts;
    const { scrubBytesPerSecond, scrubShare, moveBytesPerSecond } = CHUNK_STORE_LIMITS;
    const needed = (space.liveBytes * 1000) / periodMs;
    return Math.max(scrubBytesPerSecond, needed, Math.min(moveBytesPerSecond, needed / scrubShare));
  }
}
