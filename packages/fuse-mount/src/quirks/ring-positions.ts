/**
 * Keeps writes through io_uring(7) at offset -1 from overwriting each other: `fuse_direct_IO` does not advance the file position.
 *
 * Kernels: all with O_DIRECT, and those after Linux 6.12 without it too.
 */
import { HoldfastError } from '@holdfast/protocol';
import { OPEN_FLAG } from '../kernel/flags.ts';
import type { BodyOf } from '../kernel/requests.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { RingOwners, ringWritesOf } from './rings.ts';

/** Milliseconds for which an open file is not examined again after its writes were found to name their offsets. */
const TRUSTED_MS = 1_000;

/** Chooses the page cache, in which the position moves, where that costs no coherence. Refuses the other such writes. */
export class RingPositions {
  readonly #affectsAllFiles: boolean;
  readonly #openers = new RingOwners();
  /** Apart from `#openers`, since a program may make its ring just after it has opened the file. */
  readonly #writers = new RingOwners();
  /** The end of the last write, by handle. */
  readonly #last = new Map<number, { end: number; trustedUntilMs: number }>();

  /** `affectsAllFiles`: the kernel takes that path without O_DIRECT too. */
  constructor(affectsAllFiles: boolean) {
    this.#affectsAllFiles = affectsAllFiles;
  }

  #isAffected(openFlags: number): boolean {
    if ((openFlags & OPEN_FLAG.append) !== 0) return false;
    return this.#affectsAllFiles || (openFlags & OPEN_FLAG.direct) !== 0;
  }

  /** Whether a file that a thread opens is to be buffered. */
  needsPageCache(openFlags: number, pid: number): boolean {
    const isWriteOnly = (openFlags & OPEN_FLAG.accessMode) === OPEN_FLAG.writeOnly;
    return isWriteOnly && this.#isAffected(openFlags) && this.#openers.has(pid);
  }

  /**
   * Records a write that bypasses the page cache. If it goes back over the last one, returns a check that rejects with ENOTSUP
   * when the program has meant the file's position.
   */
  check(write: BodyOf<'write'>, request: PendingRequest): Promise<void> | undefined {
    const { handle, offset, bytes, openFlags } = write;
    if (!this.#isAffected(openFlags)) return undefined;
    const last = this.#last.get(handle) ?? { end: 0, trustedUntilMs: 0 };
    if (offset < last.end && request.readAtMs >= last.trustedUntilMs) {
      if (this.#writers.has(request.pid)) return this.#examine(write, request);
    }
    last.end = offset + bytes.length;
    this.#last.set(handle, last);
    return undefined;
  }

  async #examine(write: BodyOf<'write'>, { pid, node, readAtMs }: PendingRequest): Promise<void> {
    const { handle, offset, bytes } = write;
    const writes = await ringWritesOf(pid, node, bytes.length);
    if (writes.some((one) => one.offset === -1))
      throw new HoldfastError('ENOTSUP', 'this kernel does not move the position for io_uring');
    this.#last.set(handle, { end: offset + bytes.length, trustedUntilMs: readAtMs + TRUSTED_MS });
  }

  closed(handle: number): void {
    this.#last.delete(handle);
  }
}
