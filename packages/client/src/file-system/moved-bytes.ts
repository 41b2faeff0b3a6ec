/**
 * Retries a read whose bytes may have moved. A shard's leader defragments files without notifying
 * clients, so the chunk that this host knows may be gone.
 */
import { type Extent, HoldfastError } from '@holdfast/protocol';
import { Deadlines } from '@holdfast/runtime';

/**
 * Milliseconds after which a pending read is retried. It may be waiting for a chunk's last replica,
 * which is down.
 */
const SLOW_MS = 2_000;

/** Watches the reads in flight. */
export class MovedBytes {
  readonly #secondTries = new Map<number, () => void>();
  readonly #deadlines = new Deadlines((id) => this.#end(id)?.());
  #nextId = 0;

  /**
   * Resolves with `first`. If that finds no bytes or is slow, calls `again` once, and the faster of
   * the two wins.
   */
  read<T>(first: Promise<T>, again: () => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const id = this.#nextId++;
    this.#secondTries.set(id, () => void again().then(resolve, reject));
    this.#deadlines.add(id, SLOW_MS);
    first.then(
      (bytes) => {
        this.#end(id);
        resolve(bytes);
      },
      (error: unknown) => {
        const tryAgain = this.#end(id);
        if (isUnreadable(error)) tryAgain?.();
        else reject(error);
      },
    );
    return promise;
  }

  /** Stops watching a read. Returns its retry, unless that has begun. */
  #end(id: number): (() => void) | undefined {
    const tryAgain = this.#secondTries.get(id);
    this.#secondTries.delete(id);
    this.#deadlines.remove(id);
    return tryAgain;
  }
}

/** Whether an error means that the bytes are not available in their chunk. */
function isUnreadable(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  // A restricted client gets the ticket that it lacks with the extents.
  return error.kind === 'damage' || error.code === 'NO_REPLICA' || error.code === 'FORBIDDEN';
}

/** Whether `now` names a chunk that `before` does not. */
export function hasOtherChunks(now: readonly Extent[], before: readonly Extent[]): boolean {
  const known = new Set(before.map(({ source }) => source.kind === 'chunk' && source.chunk));
  return now.some(({ source }) => source.kind === 'chunk' && !known.has(source.chunk));
}
