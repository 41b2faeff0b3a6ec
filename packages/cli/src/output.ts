/** Prints results for people or for programs. */
import { writeFileSync } from 'node:fs';
import { styleText } from 'node:util';
import { isOutputOnDisk } from '@holdfast/volume-jobs/archive-files';
import { EXIT } from './failures.ts';

/** Prints for people or for programs, by the global option --json. */
export class Output {
  readonly json: boolean;
  #isWatching = false;
  #isClosed = false;

  constructor(json: boolean) {
    this.json = json;
  }

  /** One result: the value as JSON, or the lines made of it. */
  result(value: unknown, lines: () => readonly string[]): void {
    for (const line of this.json ? [JSON.stringify(value, null, 2)] : lines())
      this.write(`${line}\n`);
  }

  /** Whether standard output takes nothing any more. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Writes to standard output. If that fails, so does the command, unless only the reader has left, as `head` does. */
  write(text: string): void {
    if (!this.#isWatching) process.stdout.on('error', (error) => this.#failed(error));
    this.#isWatching = true;
    try {
      if (isOutputOnDisk()) writeFileSync(process.stdout.fd, text);
      else process.stdout.write(text);
    } catch (error) {
      this.#failed(error as NodeJS.ErrnoException);
    }
  }

  #failed({ code }: NodeJS.ErrnoException): void {
    if (!this.#isClosed && code !== 'EPIPE') {
      console.error(`holdfast: the command has run, but its output could not be written (${code})`);
      process.exitCode = EXIT.failure;
    }
    this.#isClosed = true;
  }

  /** A step of long work, on standard error so that it never mixes with results. */
  progress(line: string): void {
    if (this.json) console.error(JSON.stringify({ progress: line }));
    else console.error(styleText('dim', line, { stream: process.stderr }));
  }
}

/** Rows under headings, columns as wide as their widest cell, two spaces between. */
export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const widths = headings.map((heading, i) =>
    Math.max(heading.length, ...rows.map((row) => (row[i] ?? '').length)),
  );
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell, i) => cell.padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd();
  return [line(headings), ...rows.map(line)];
}
