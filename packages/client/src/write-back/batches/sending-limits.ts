/** When the changes of a held volume are sent, and how long they are waited for. */

/** Milliseconds after which a change is sent that nobody waits for. */
export const BEHIND_MS = 300;
/** Unsent bytes that are sent without delay. */
export const SEND_BYTES_MIN = 2 * 2 ** 20;
/** The same when some are in intent logs, where a batch may not become too large. */
export const SYNCED_BYTES_MIN = 704 * 1024;
/** Milliseconds to wait for running changes before asking for a hold. If they take longer, it is asked for later. */
export const QUIET_MS_MAX = 300;
