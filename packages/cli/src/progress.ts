/** Prints how far a long command is: one line that is overwritten on a terminal, else plain lines, or JSON lines with --json. */

import { bytesText, countText, durationText } from '@holdfast/protocol';
import type { Done, ExpectedWork } from '@holdfast/volume-jobs/work-done';

/** Milliseconds between two lines, on a terminal and elsewhere. */
const TERMINAL_MS = 200;
const LINES_MS = 2_000;
/** Milliseconds of work before a guess is made of what is left. */
const GUESS_AFTER_MS = 2_000;
/** Nor is one made before this share of the bytes is done: the first small files say nothing about the speed. */
const GUESS_FROM_SHARE = 0.001;

/** What a progress line says. */
export interface WorkProgress extends Done {
  readonly filesExpected?: number;
  readonly bytesExpected?: number;
  readonly secondsLeft?: number;
}

/** Adds a guess of the time that is left: by the bytes, at the speed so far. Pure. */
export function progressOf(done: Done, expected: ExpectedWork, elapsedMs: number): WorkProgress {
  const { files, bytes } = expected;
  const known = {
    ...done,
    ...(files === undefined ? {} : { filesExpected: Math.max(files, done.files) }),
    ...(bytes === undefined ? {} : { bytesExpected: Math.max(bytes, done.bytes) }),
  };
  if (bytes === undefined || elapsedMs < GUESS_AFTER_MS) return known;
  if (done.bytes <= bytes * GUESS_FROM_SHARE) return known;
  const left = Math.max(0, bytes - done.bytes);
  return { ...known, secondsLeft: Math.ceil((left * elapsedMs) / done.bytes / 1_000) };
}

/** What a command has dealt with, in the same words for all. The root is not counted. */
export function filesText(count: number): string {
  return countText(count, 'file or directory', 'files and directories');
}

/** A line of progress for people. */
export function progressText(what: string, progress: WorkProgress): string {
  const { files, bytes, filesExpected, bytesExpected, secondsLeft } = progress;
  const of = (known: string | number | undefined): string =>
    known === undefined ? '' : ` of ${known}`;
  const bytesOf = bytesExpected === undefined ? undefined : bytesText(bytesExpected);
  const left = secondsLeft === undefined ? '' : `, ${durationText(secondsLeft * 1_000)} left`;
  return `${what}: ${files}${of(filesExpected)} files, ${bytesText(bytes)}${of(bytesOf)}${left}`;
}

/** Shows progress on standard error. */
export class ProgressLine {
  readonly #what: string;
  readonly #isJson: boolean;
  readonly #isTerminal: boolean;
  readonly #startMs = performance.now();
  #expected: ExpectedWork = {};
  #nextMs: number;
  #isShown = false;

  constructor(what: string, { json }: { readonly json: boolean }) {
    this.#what = what;
    this.#isJson = json;
    this.#isTerminal = process.stderr.isTTY && !json;
    this.#nextMs = this.#startMs + (this.#isTerminal ? TERMINAL_MS : LINES_MS);
  }

  /** Says how much there is to do. */
  expect(expected: ExpectedWork): void {
    this.#expected = expected;
  }

  /** Shows what is done, when it is time for a line. */
  update(done: Done): void {
    const nowMs = performance.now();
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + (this.#isTerminal ? TERMINAL_MS : LINES_MS);
    const progress = progressOf(done, this.#expected, nowMs - this.#startMs);
    const text = progressText(this.#what, progress);
    this.#isShown = this.#isTerminal;
    if (this.#isTerminal) process.stderr.write(`\r\u001b[K${text}`);
    else if (!this.#isJson) console.error(text);
    else console.error(JSON.stringify({ progress: { what: this.#what, ...progress } }));
  }

  /** Takes the line away again. */
  end(): void {
    if (this.#isShown) process.stderr.write('\r\u001b[K');
    this.#isShown = false;
  }
}
