/** Holds writes of metadata back while the disk is full. */
import { diskReserve } from '@holdfast/durable';
import { HoldfastError } from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';

/**
 * The free bytes below which no state is written. LevelDB accepts no more writes after one has hit
 * ENOSPC, and it also needs space to compact several tables at a time. Proposals are refused before
 * this floor is reached.
 */
const STATE_FLOOR_BYTES = 16 * 2 ** 20;
/**
 * The free bytes, beyond the reserve, below which hosts stop using write-back. They then send each
 * change at once, so that a full disk refuses it before a program sees it succeed.
 */
export const WRITE_BACK_FREE_BYTES = 2 ** 30;
/** Milliseconds between checks while the disk is full. */
const RETRY_MS = 500;

/** Each heartbeat of a session asks for ample space. The answer holds for as long as a fast disk would take to fill. */
const AMPLE = { filledBytesPerMs: 4 * 2 ** 20, msMax: 10_000 };

/** Keeps state from being written to a disk that is full; it waits in memory and in the Raft log. */
export class EnospcRetry {
  readonly #path: string;
  readonly #closed = new AbortController();
  #ampleUntilMs = 0;

  /** `path` is any path on the disk. */
  constructor(path: string) {
    this.#path = path;
  }

  /** Whether the disk has `moreBytes` of free space above the floor. */
  async isThere(moreBytes = 0): Promise<boolean> {
    return (await diskReserve(this.#path)).freeBytes >= STATE_FLOOR_BYTES + moreBytes;
  }

  /** Whether there is enough free space for write-back. False if it cannot be determined. */
  async isAmple(): Promise<boolean> {
    const nowMs = performance.now();
    if (nowMs < this.#ampleUntilMs) return true;
    const disk = await diskReserve(this.#path).catch(() => undefined);
    const spareBytes = disk ? disk.freeBytes - disk.forChunks - WRITE_BACK_FREE_BYTES : -1;
    this.#ampleUntilMs = nowMs + Math.min(AMPLE.msMax, spareBytes / AMPLE.filledBytesPerMs);
    return spareBytes >= 0;
  }

  /** Resolves when there is free space. Throws ENOSPC if there is none and `close` was called. */
  async wait(moreBytes = 0): Promise<void> {
    const { signal } = this.#closed;
    while (!(await this.isThere(moreBytes))) {
      if (signal.aborted)
        throw new HoldfastError('ENOSPC', `the disk of ${this.#path} is full; free some of it`);
      await pause(RETRY_MS, signal);
    }
  }

  /** Ends all waiting, now and in future. */
  close(): void {
    this.#closed.abort();
  }
}

/** Whether a write was abandoned because the disk was full. */
export function hadNoSpace(error: unknown): error is HoldfastError {
  return error instanceof HoldfastError && error.code === 'ENOSPC';
}
