/** The cluster's clock. With that of a browser which is slow, an old backup would look fresh. */

/** Milliseconds by which two clocks may differ and count as the same. A header tells only whole seconds, and comes late. */
const SAME_MS = 5_000;

let aheadMs = 0;

/** Takes the time from an answer of the server. */
export function setClockBy({ headers }: Response): void {
  const measuredMs = Date.parse(headers.get('date') ?? '') - Date.now();
  if (Math.abs(measuredMs - aheadMs) > SAME_MS) aheadMs = measuredMs;
}

/** Milliseconds since the epoch. */
export function clusterNow(): number {
  return Date.now() + aheadMs;
}
