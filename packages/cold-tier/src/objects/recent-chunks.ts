/** Keeps the chunks that were downloaded last: a program reads one in many small pieces. */
import type { ChunkId } from '@holdfast/protocol';

/** Drops the least recently used. Readers of the same chunk share one download. */
export class RecentChunks {
  readonly #bytesMax: number;
  readonly #kept = new Map<ChunkId, Uint8Array>();
  readonly #coming = new Map<ChunkId, Promise<Uint8Array>>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** A failure is not kept. */
  async get(chunk: ChunkId, download: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const kept = this.#kept.get(chunk);
    if (kept !== undefined) {
      this.#kept.delete(chunk);
      this.#kept.set(chunk, kept);
      return kept;
    }
    const coming =
      this.#coming.get(chunk) ??
      download()
        .then((bytes) => this.#keep(chunk, bytes))
        .finally(() => this.#coming.delete(chunk));
    this.#coming.set(chunk, coming);
    return coming;
  }

  #keep(chunk: ChunkId, bytes: Uint8Array): Uint8Array {
    this.#kept.set(chunk, bytes);
    this.#bytes += bytes.length;
    for (const [oldest, { length }] of this.#kept) {
      if (this.#bytes <= this.#bytesMax) break;
      this.#kept.delete(oldest);
      this.#bytes -= length;
    }
    return bytes;
  }
}
