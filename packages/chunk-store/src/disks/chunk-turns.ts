import type { ChunkId } from '@holdfast/protocol';

/** Lets the changes of one chunk take turns, in the order in which they were asked for. */
export class ChunkTurns {
  readonly #last = new Map<ChunkId, Promise<void>>();

  /** Runs `work` when all earlier work on these chunks has ended. It must not ask for another turn. */
  async run<T>(chunks: readonly ChunkId[], work: () => Promise<T>): Promise<T> {
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const earlier = new Set(chunks.flatMap((chunk) => this.#last.get(chunk) ?? []));
    for (const chunk of chunks) this.#last.set(chunk, ended);
    try {
      if (earlier.size > 0) await Promise.all(earlier);
      return await work();
    } finally {
      for (const chunk of chunks) if (this.#last.get(chunk) === ended) this.#last.delete(chunk);
      end();
    }
  }
}
