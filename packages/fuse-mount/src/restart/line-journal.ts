/** A file of lines that outlives a killed process. */
import {
  appendFileSync,
  closeSync,
  existsSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { isShortage } from '@holdfast/protocol';

/** Dead lines that a journal may have before it is rewritten. */
const DEAD_LINES_MAX = 4096;

/**
 * A file of lines that outlives a killed process (but need not outlive the host): each line is one
 * write, and a last line that was cut off is as if it had never been written. While the disk is full the
 * file stays as it is; the first line that fits again makes it catch up with all missing lines.
 */
export class LineJournal {
  readonly #path: string;
  readonly #living: () => readonly string[];
  #descriptor: number | undefined;
  #deadLines = 0;
  /** Lines in the file, including dead ones. */
  #lines = 0;
  /** A line, or a part of one, is missing for lack of space. */
  #isBehind = false;

  /**
   * Names the file; nothing is read or written before {@link load} and {@link begin}. `living` gives all lines
   * that count, with the one that is being added.
   */
  constructor(path: string, living: () => readonly string[]) {
    this.#path = path;
    this.#living = living;
  }

  /** The whole lines that are there; none when there is no file. */
  load(): string[] {
    try {
      return readFileSync(this.#path, 'latin1').split('\n').slice(0, -1);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }

  /** Rewrites the file with the live lines, and opens it for appending. */
  begin(): void {
    this.#descriptor = openSync(this.#path, 'a', 0o600);
    this.#rewrite();
  }

  /** Appends a line, which the next daemon will find unless the disk was full. Does nothing after {@link close}. */
  append(line: string): void {
    if (this.#descriptor === undefined) return;
    this.#lines += 1;
    if (this.#isBehind) this.#rewrite();
    else
      this.#isBehind = !tryWrite(
        () => writeSync(Number(this.#descriptor), `${line}\n`) > line.length,
      );
  }

  /** Like {@link append}, but works after {@link close} too, for facts that no resent request would bring to the next daemon. */
  appendEvenIfClosed(line: string): void {
    if (this.#descriptor !== undefined) this.append(line);
    else if (!this.#isBehind && existsSync(this.#path))
      this.#isBehind = !tryWrite(() => {
        appendFileSync(this.#path, `${line}\n`);
        return true;
      });
  }

  /** Appends a line that cancels an earlier one. */
  retract(line: string): void {
    this.append(line);
    this.#deadLines += 2;
    if (this.#descriptor === undefined || this.#deadLines < DEAD_LINES_MAX) return;
    if (this.#deadLines > this.#lines / 2) this.#rewrite();
  }

  /** Written aside and renamed, so that a kill at any moment leaves the old or the new file. */
  #rewrite(): void {
    const aside = `${this.#path}.new`;
    let text: readonly string[] = [];
    let descriptor: number | undefined;
    this.#isBehind = !tryWrite(() => {
      // Otherwise every open and close would walk all open files for as long as the disk is full.
      if (this.#isBehind && isFull(dirname(aside))) return false;
      text = this.#living().map((line) => `${line}\n`);
      descriptor = openSync(aside, 'w', 0o600);
      writeFileSync(descriptor, text.join(''));
      renameSync(aside, this.#path);
      return true;
    });
    if (this.#isBehind) {
      if (descriptor !== undefined) closeSync(descriptor);
      rmSync(aside, { force: true });
      return;
    }
    this.close();
    this.#descriptor = descriptor;
    this.#deadLines = 0;
    this.#lines = text.length;
  }

  /** Closes the file; its lines stay. */
  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }
}

function isFull(directory: string): boolean {
  const { blocks, bfree } = statfsSync(directory);
  return blocks > 0 && bfree === 0;
}

/** Returns the result of `write`, or false when the disk is full or the host is short of descriptors or memory. */
function tryWrite(write: () => boolean): boolean {
  try {
    return write();
  } catch (error) {
    if (isShortage(error)) return false;
    if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return false;
    throw error;
  }
}
