/** Chooses the error that a stopped job reports. */
import { HoldfastError } from '@holdfast/protocol';

/**
 * The signal's reason once it is aborted, since other errors then follow from that. An error with the detail
 * `isHalfDone` stays: it says in what state the volume is left.
 */
export function whyStopped(error: unknown, signal: AbortSignal): unknown {
  if (error instanceof HoldfastError && error.detail['isHalfDone'] === true) return error;
  return signal.aborted ? signal.reason : error;
}
