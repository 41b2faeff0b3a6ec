/** The wall clock in nanoseconds. */

/** Milliseconds by which the fine clock may differ from the wall clock before it is set again. */
const CLOCK_SLACK_MS = 2;
let clockOriginMs = performance.timeOrigin;

/** The time in nanoseconds, with microsecond resolution. It follows steps of the wall clock. */
export function wallClockNs(): bigint {
  const fineMs = clockOriginMs + performance.now();
  const wallMs = Date.now();
  if (Math.abs(fineMs - wallMs) > CLOCK_SLACK_MS) {
    clockOriginMs += wallMs - fineMs;
    return BigInt(wallMs) * 1_000_000n;
  }
  return BigInt(Math.round(fineMs * 1_000)) * 1_000n;
}
