/** Lets the timers of a process fire together. A wake-up costs more than most of the work that follows it. */

const SECOND_MS = 1_000;

/**
 * Shortens a pause of a second or more so that it ends on a whole second of the monotonic clock, by half at most.
 * A loop with a pause of whole seconds keeps its pace.
 */
export function coalescedMs(ms: number, nowMs = performance.now()): number {
  if (ms < SECOND_MS) return ms;
  // Timers fire up to a millisecond early, and the next pause would end a whole second too soon.
  const overMs = ((nowMs + ms + 2) % SECOND_MS) - 2;
  return Math.max(ms / 2, Math.ceil(ms - Math.max(0, overMs)));
}
