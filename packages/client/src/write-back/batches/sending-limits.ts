/** Thresholds and delays of write-back. */

/** Milliseconds after which a change is sent if nobody waits for it. */
export const WRITE_BACK_DELAY_MS = 300;
/**
 * The same for a change that is durable in intent logs. The longer it waits, the more changes share the cost of a batch,
 * and the more pages are overwritten before the shard hears of them.
 */
export const SYNCED_DELAY_MS = 2_000;
/** Programs wait when a change is overdue by this many milliseconds. So a power cut loses a second's work at most. */
export const OVERDUE_MS_MAX = 1_000 - WRITE_BACK_DELAY_MS;
/** This many unsent bytes are sent without delay. */
export const SEND_BYTES_MIN = 2 * 2 ** 20;
/** A batch in intent logs is sent when it has this part of its limits. The rest is for changes made meanwhile. */
export const SEND_SHARE = 3 / 4;

/**
 * Logged bytes of a batch in intent logs. It can no longer be split, and must fit LIMITS.batchBytesMax even if none of it goes
 * into a chunk.
 */
export const INTENDED_BYTES_MAX = 3 * 2 ** 20;
