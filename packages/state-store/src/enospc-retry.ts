/** Holds writes of metadata back while the disk is full. */
import { diskReserve } from '@holdfast/durable';
import { HoldfastError } from '@holdfast/protocol';
import { pause } from '@holdfast/waiting';

/**
 * Bytes free on the disk below which no state is written: LevelDB takes nothing more after a write
 * that had no room, and rewrites several tables at a time beside it. Proposals are refused before.
 */
const STATE_FLOOR_BYTES = 16 * 2 ** 20;
/** Bytes free, beside the reserve, below which hosts send each change at once, so that a full disk refuses it before it is done. */
export const BEHIND_ROOM_BYTES = 2 ** 30;
/** Milliseconds between looks while there is no room. */
const RETRY_MS = 500;

/** Keeps state from being written to a disk that is full; it waits in memory and in the Raft log. */
export class EnospcRetry {
  readonly #path: string;
  readonly #closed = new AbortController();

  /** `path`: any place on the disk. */
  constructor(path: string) {
    this.#path = path;
  }

  /** `moreBytes`: what has to be free beside the floor. */
  async isThere(moreBytes = 0): Promise<boolean> {
    return (await diskReserve(this.#path)).freeBytes >= STATE_FLOOR_BYTES + moreBytes;
  }

  /** Whether changes may be made before they are sent here; not of a disk that does not say. */
  async isAmple(): Promise<boolean> {
    const disk = await diskReserve(this.#path).catch(() => undefined);
    return disk !== undefined && disk.freeBytes - disk.forChunks >= BEHIND_ROOM_BYTES;
  }

  /** Resolves when there is room. Throws ENOSPC when there is none and `close` was called. */
  async wait(moreBytes = 0): Promise<void> {
    const { signal } = this.#closed;
    while (!(await this.isThere(moreBytes))) {
      if (signal.aborted)
        throw new HoldfastError('ENOSPC', `the disk of ${this.#path} is full; free some of it`);
      await pause(RETRY_MS, signal);
    }
  }

  /** Nobody waits any longer. */
  close(): void {
    this.#closed.abort();
  }
}

/** Whether a write was given up since there was no room for it. */
export function hadNoRoom(error: unknown): error is HoldfastError {
  return error instanceof HoldfastError && error.code === 'ENOSPC';
}
