/** Records on disk which chunks are damaged, or a restart would hide them until the next scrub. */
import { join } from 'node:path';
import type { PeerStore } from '@holdfast/chunk-store';
import { parseSealedJson, readIfPresent, sealedJson, writeDurably } from '@holdfast/durable';
import { type ChunkId, isChunkId } from '@holdfast/protocol';
import { z } from 'zod';

const CONTENT = z.object({ chunks: z.array(z.custom<ChunkId>(isChunkId)) });

/** The notes only say what to read again, and the scrub would find the same. So nothing throws. */
export class DamageNotes {
  readonly #store: PeerStore;
  readonly #path: string;
  #noted: ReadonlySet<ChunkId> = new Set();

  constructor(store: PeerStore, directory: string) {
    this.#store = store;
    this.#path = join(directory, 'damaged.json');
  }

  /** Reads the noted chunks, so that the store knows those that are still damaged. */
  async check(signal: AbortSignal): Promise<void> {
    this.#noted = new Set(await this.#read().catch(() => []));
    for (const chunk of this.#noted) {
      if (signal.aborted) return;
      const length = this.#store.length(chunk);
      if (length !== undefined) await this.#store.read(chunk, 0, length).catch(() => {});
    }
  }

  /** Notes what is damaged now, if that has changed. */
  async update(): Promise<void> {
    const damaged = new Set(this.#store.damaged);
    if (damaged.symmetricDifference(this.#noted).size === 0) return;
    try {
      await writeDurably(this.#path, sealedJson({ chunks: [...damaged] }), 0o600);
      this.#noted = damaged;
    } catch {
      // The next round tries again.
    }
  }

  async #read(): Promise<readonly ChunkId[]> {
    const text = await readIfPresent(this.#path);
    return text === undefined ? [] : CONTENT.parse(parseSealedJson(text)).chunks;
  }
}
