/** Guesses how long the last pass of a move will take. Pure. */

/** Copying an entry takes about as long as copying so many bytes. */
const BYTES_PER_ENTRY = 64 * 1024;
/** After less work than this, the speed of a pass says nothing. */
const MEASURED_BYTES_MIN = 16 * 2 ** 20;
/** What is assumed then: 20 MB/s. */
const MS_PER_BYTE = 1 / 20_000;
/** Milliseconds for moving one name of the root into its place. */
const MS_PER_NAME = 0.3;

/** Milliseconds from the start of the last pass's first comparison to that of its second, at least: a program that still writes is to show. */
export const WATCH_MS = 1_000;

/** Changes, as a ChangeList counts them. */
interface Work {
  readonly entries: number;
  readonly bytes: number;
}

/** What a pass has measured. Times are milliseconds. */
export interface PassFacts {
  /** For starting, and for opening both sides. */
  readonly openMs: number;
  /** For comparing the two sides once. */
  readonly compareMs: number;
  readonly copyMs: number;
  readonly copied: Work;
  /** What the next pass has to copy, as far as is known. */
  readonly waiting: Work;
  /** Names in the source's root. */
  readonly rootNames: number;
}

function weightOf({ entries, bytes }: Work): number {
  return bytes + entries * BYTES_PER_ENTRY;
}

/** Whole seconds, if the programs are stopped now. */
export function stopSeconds({
  openMs,
  compareMs,
  copyMs,
  copied,
  waiting,
  rootNames,
}: PassFacts): number {
  const isMeasured = weightOf(copied) >= MEASURED_BYTES_MIN;
  const waitingMs = weightOf(waiting) * (isMeasured ? copyMs / weightOf(copied) : MS_PER_BYTE);
  const ms =
    openMs + Math.max(WATCH_MS, compareMs + waitingMs) + compareMs + rootNames * MS_PER_NAME;
  return Math.ceil(ms / 1_000);
}
