/**
 * How warm a copy is, by its last two reads (O'Neil, O'Neil and Weikum, "The LRU-K Page Replacement Algorithm", 1993).
 * Times are seconds since the epoch. Overwritten bytes are new chunks, so a write needs no note.
 */
import { type ChunkId, type DiskClass, madeAtOf } from '@holdfast/protocol';

/** What a volume's options ask for its chunks. */
export interface TierPolicy {
  /** Absent: wherever its warmth puts it. */
  readonly class?: DiskClass | undefined;
  /** Milliseconds without use after which it is archived. 0: it comes back. Absent: it stays as it is. */
  readonly archiveAfterMs?: number | undefined;
  /** Parity parts that it gets when it is cold. 0: it has copies. Absent: it stays as it is. Since feature level 4. */
  readonly erasure?: number | undefined;
  /** With `erasure`: the copies that it has without parts. */
  readonly replicas?: number | undefined;
}

/** What only the index knows of a copy. Losing it costs some moves. */
export interface CopyNotes extends TierPolicy {
  /** When a mount last read it. */
  readonly readAt?: number;
  /** When one read it before that. */
  readonly readBefore?: number;
  /** Compression was tried, and saved too little. */
  readonly isIncompressible?: true;
}

/** The notes after a read. Reads within `gapSeconds` of a noted one belong to it, as those of one scan do. */
export function afterRead(notes: CopyNotes, now: number, gapSeconds: number): CopyNotes {
  const { readAt } = notes;
  // A time to come is that of a clock which was ahead.
  if (readAt === undefined || readAt > now) return { ...notes, readAt: now, readBefore: 0 };
  return now - readAt < gapSeconds ? notes : { ...notes, readAt: now, readBefore: readAt };
}

/** When the chunk was made, or read the last time but one. So a single read warms nothing. */
export function warmth(chunk: ChunkId, { readBefore = 0 }: CopyNotes = {}): number {
  return Math.max(madeAtOf(chunk), readBefore);
}

/** When the chunk was made, or last read. */
export function lastUse(chunk: ChunkId, { readAt = 0 }: CopyNotes = {}): number {
  return Math.max(madeAtOf(chunk), readAt);
}
