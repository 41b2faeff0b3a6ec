/**
 * How programs reserve space: with fallocate(2), which is split into steps that a shard can apply
 * at once, or with a zero at the end of a block.
 */
import {
  HoldfastError,
  LIMITS,
  type Operation,
  type PlacedBytes,
  type RequestContext,
} from '@holdfast/protocol';
import { fitsSoon } from './enospc-retry.ts';

/** One fallocate(2), or a part of it. */
export type Allocation = Omit<Extract<Operation, { op: 'fallocate' }>, 'op' | 'ino'>;

/** What {@link allocateInSteps} works with. */
export interface AllocationSteps {
  /**
   * The volume's free bytes plus those that the file already has. It is polled before the first
   * step, because it grows while removed files are freed.
   */
  readonly availableBytes: () => Promise<number>;
  /** Applies one part, of at most LIMITS.allocateBytesMax bytes. */
  readonly step: (part: Allocation) => Promise<unknown>;
}

/**
 * Whether a write reserves a block by putting a single zero in its last byte. SQLite does that
 * before it maps its WAL index (unixShmMap in os_unix.c). A quota counts bytes, so it could
 * otherwise refuse the later stores to the mapping, which cannot return an error.
 */
export function isBlockClaim([piece]: readonly PlacedBytes[]): boolean {
  if (piece?.bytes.length !== 1 || piece.bytes[0] !== 0) return false;
  return (piece.offset + 1) % LIMITS.claimedBlockBytes === 0;
}

/** Whether one command is enough. A hole of any length is punched at once. */
export function isOneStep({ mode, length }: Allocation): boolean {
  return mode === 'punch' || length <= LIMITS.allocateBytesMax;
}

/**
 * Reserves or zeroes a long range. Only the last step grows the file, so nobody sees a size whose
 * space is not reserved yet. An unfinished call can safely be repeated. Throws EDQUOT before the
 * first step if the volume is too small, and EINTR between steps, which keeps what was reserved.
 */
export async function allocateInSteps(
  whole: Allocation,
  { availableBytes, step }: AllocationSteps,
  { signal }: Pick<RequestContext, 'signal'>,
): Promise<void> {
  const end = whole.offset + whole.length;
  if (end > LIMITS.fileBytesMax) throw new HoldfastError('EFBIG');
  if (!(await fitsSoon(async () => whole.length <= (await availableBytes()), signal)))
    throw new HoldfastError('EDQUOT');
  for (let offset = whole.offset; offset < end; offset += LIMITS.allocateBytesMax) {
    if (signal?.aborted === true) throw new HoldfastError('EINTR');
    const length = Math.min(LIMITS.allocateBytesMax, end - offset);
    const keepSize = whole.keepSize || offset + length < end;
    await step({ ...whole, keepSize, offset, length });
  }
}
