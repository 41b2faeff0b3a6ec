/** Judges whether a part of `holdfast run` works, from its probes, its ends and its log. It reads no clock itself. */
import type { HostPart } from '@holdfast/api/shapes/peer';
import type { PartLogEntry } from './part-log.ts';

/** Milliseconds that a part may take for its first start. */
const START_MS_MAX = 60_000;
/** Milliseconds without an answer after which a part is down, as for a peer. A restart takes less. */
const DOWN_AFTER_MS = 5_000;
/** A part is in a crash loop when it has ended this often in a row. */
const CRASH_LOOP_ENDS = 3;
/** Milliseconds without an end after which the row is over: more than the longest backoff (10 s) and a start. */
const STEADY_MS = 15_000;
/** Milliseconds before an end in which an error counts as its cause. */
const CAUSE_MS = 2_000;
/** Characters of an error that are kept; the log has all of it. */
const ERROR_LENGTH_MAX = 500;

/** What the keeper logs when the mount daemon has ended (keeper.sh). The supervisor sees only the end of the keeper. */
const DAEMON_ENDED = 'daemon.ended';

/** The health of one part. All times are milliseconds of a clock that never jumps. */
export class PartHealth {
  readonly #name: string;
  readonly #startedMs: number;
  #answeredMs: number | undefined;
  /** When the last probe ended, and what it found wrong. */
  #probe: { readonly atMs: number; readonly problem: string | undefined };
  #ends = { inARow: 0, lastMs: Number.NEGATIVE_INFINITY };
  #lastError: { readonly atMs: number; readonly text: string } | undefined;

  constructor(name: string, nowMs: number) {
    this.#name = name;
    this.#startedMs = nowMs;
    this.#probe = { atMs: nowMs, problem: undefined };
  }

  /** A probe begins. A part that answered the last one counts as having answered at `sinceMs`, however long it was not asked. */
  asked(sinceMs: number): void {
    if (this.#answeredMs === this.#probe.atMs)
      this.#answeredMs = Math.max(this.#answeredMs, sinceMs);
  }

  /** Whether it has answered the last probe, and not ended lately. */
  get isCalm(): boolean {
    return (
      this.#answeredMs === this.#probe.atMs && this.#probe.atMs - this.#ends.lastMs >= STEADY_MS
    );
  }

  /** A probe has ended. `problem` is undefined when the part works. */
  probed(problem: string | undefined, nowMs: number): void {
    this.#probe = { atMs: nowMs, problem };
    if (problem !== undefined) return;
    this.#answeredMs = nowMs;
    // An error that the part has outlived does not explain a later failure.
    if (this.#errorAgeMs(nowMs) > STEADY_MS) this.#lastError = undefined;
  }

  /** Its process has ended without being asked to. `how` is the error, unless the part has just named one itself. */
  ended(how: string, nowMs: number): void {
    const { inARow, lastMs } = this.#ends;
    this.#ends = { inARow: nowMs - lastMs < STEADY_MS ? inARow + 1 : 1, lastMs: nowMs };
    if (this.#errorAgeMs(nowMs) > CAUSE_MS) this.#failed(how, nowMs);
  }

  /** It has logged a line. */
  logged({ level, event, message, error }: PartLogEntry, nowMs: number): void {
    const text = error ?? message ?? event;
    if (event === DAEMON_ENDED) this.ended(text, nowMs);
    else if (level === 'error' || level === 'fatal') this.#failed(text, nowMs);
  }

  /** It has written plain text. Of a crash report of Node.js, the line that names the error is kept. */
  printed(text: string, nowMs: number): void {
    const [line = text] = /^(?:\w*Error\b|FATAL ERROR).*/m.exec(text) ?? [];
    this.#failed(line.replace(/^holdfast: /, ''), nowMs);
  }

  /** How the part was at the last probe. */
  get report(): HostPart {
    const state = this.#state();
    if (state === 'up' || state === 'starting') return { name: this.#name, state };
    const last = this.#lastError && `last error: ${this.#lastError.text}`;
    const problem = state === 'restarting' ? 'it keeps ending' : this.#probe.problem;
    const error = [problem, last].filter((text) => text !== undefined).join('; ');
    return { name: this.#name, state, error };
  }

  #state(): HostPart['state'] {
    const { atMs } = this.#probe;
    const { inARow, lastMs } = this.#ends;
    if (this.#answeredMs === undefined)
      return inARow === 0 && atMs - this.#startedMs < START_MS_MAX ? 'starting' : 'down';
    if (atMs - this.#answeredMs >= DOWN_AFTER_MS) return 'down';
    return inARow >= CRASH_LOOP_ENDS && atMs - lastMs < STEADY_MS ? 'restarting' : 'up';
  }

  #failed(text: string, atMs: number): void {
    this.#lastError = { atMs, text: text.replaceAll(/\s+/g, ' ').slice(0, ERROR_LENGTH_MAX) };
  }

  #errorAgeMs(nowMs: number): number {
    return nowMs - (this.#lastError?.atMs ?? Number.NEGATIVE_INFINITY);
  }
}
