/**
 * Gives a read a second try when its bytes may have moved. A shard's leader rewrites files that are in many pieces, and tells
 * nobody. So the chunk that this host knows of may be gone.
 */
import { type Extent, HoldfastError } from '@holdfast/protocol';
import { Deadlines } from '@holdfast/waiting';

/** Milliseconds after which a read is tried again though it has not failed: it may wait for a chunk's last replica, which is down. */
const SLOW_MS = 2_000;

/** Watches the reads under way. */
export class MovedBytes {
  readonly #secondTries = new Map<number, () => void>();
  readonly #deadlines = new Deadlines((id) => this.#end(id)?.());
  #nextId = 0;

  /** What `first` reads. When that finds no bytes or is slow, `again` is called once, and counts unless `first` is quicker. */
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

  /** Stops watching a read. Gives its second try, unless that has begun. */
  #end(id: number): (() => void) | undefined {
    const tryAgain = this.#secondTries.get(id);
    this.#secondTries.delete(id);
    this.#deadlines.remove(id);
    return tryAgain;
  }
}

/** Whether bytes are not to be had where they were looked for. */
function isUnreadable(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  return error.kind === 'damage' || error.code === 'NO_REPLICA';
}

/** Whether `now` names a chunk that `before` does not. */
export function hasOtherChunks(now: readonly Extent[], before: readonly Extent[]): boolean {
  const known = new Set(before.map(({ source }) => source.kind === 'chunk' && source.chunk));
  return now.some(({ source }) => source.kind === 'chunk' && !known.has(source.chunk));
}
