/** The ways in which programs reserve room: fallocate(2), in steps that a shard can do at once, and a zero at the end of a block. */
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
  /** Bytes that the volume has room for beyond those that the file has now. Asked for before the first step: it grows while removed files are freed. */
  readonly room: () => Promise<number>;
  /** Has one part done: at most LIMITS.allocateBytesMax bytes. */
  readonly step: (part: Allocation) => Promise<unknown>;
}

/**
 * Whether a write means to reserve a block: it is only a zero in the block's last byte. SQLite does so before it maps the index of its
 * log (unixShmMap in os_unix.c). A quota counts bytes, so it could refuse the stores later, when nobody can be told.
 */
export function isBlockClaim([piece]: readonly PlacedBytes[]): boolean {
  if (piece?.bytes.length !== 1 || piece.bytes[0] !== 0) return false;
  return (piece.offset + 1) % LIMITS.claimedBlockBytes === 0;
}

/** Whether one command can do it: a hole is made at once, whatever its length. */
export function isOneStep({ mode, length }: Allocation): boolean {
  return mode === 'punch' || length <= LIMITS.allocateBytesMax;
}

/**
 * Reserves or zeroes a long range. Only the last step grows the file, so that nobody sees a size whose
 * space is not there yet. What was begun and not ended may be done again from the start: that changes
 * nothing. Throws EDQUOT before the first step when the volume is too small; EINTR between two steps,
 * what was reserved stays.
 */
export async function allocateInSteps(
  whole: Allocation,
  { room, step }: AllocationSteps,
  { signal }: Pick<RequestContext, 'signal'>,
): Promise<void> {
  const end = whole.offset + whole.length;
  if (end > LIMITS.fileBytesMax) throw new HoldfastError('EFBIG');
  if (!(await fitsSoon(async () => whole.length <= (await room()), signal)))
    throw new HoldfastError('EDQUOT');
  for (let offset = whole.offset; offset < end; offset += LIMITS.allocateBytesMax) {
    if (signal?.aborted === true) throw new HoldfastError('EINTR');
    const length = Math.min(LIMITS.allocateBytesMax, end - offset);
    const keepSize = whole.keepSize || offset + length < end;
    await step({ ...whole, keepSize, offset, length });
  }
}
