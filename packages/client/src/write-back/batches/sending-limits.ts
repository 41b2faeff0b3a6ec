/** Thresholds and delays of write-back. */

/** Milliseconds after which a change is sent if nobody waits for it. */
export const WRITE_BACK_DELAY_MS = 300;
/** This many unsent bytes are sent without delay. */
export const SEND_BYTES_MIN = 2 * 2 ** 20;
/**
 * The same threshold when some of the bytes are in intent logs, which limit the size of a batch.
 */
export const SYNCED_BYTES_MIN = 704 * 1024;
