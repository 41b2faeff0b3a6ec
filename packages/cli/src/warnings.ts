/** Prints the first warnings of a long command, and counts the rest. */
import { nameText } from '@holdfast/protocol';
import type { Output } from './output.ts';

/** Warnings that are shown; the rest are counted. */
const SHOWN_MAX = 20;

/** Warnings of long work about single entries: the first few, and how many more there were. */
export class Warnings {
  readonly #output: Output;
  readonly #before: () => void;
  #count = 0;

  /** `before` each that is shown: ends a line of progress that is being written. */
  constructor(output: Output, before: () => void = () => {}) {
    this.#output = output;
    this.#before = before;
  }

  get count(): number {
    return this.#count;
  }

  /** `path`: one character a byte; it is shown without writing to the terminal beyond its letters. */
  add(path: string, text: string): void {
    this.say(`${JSON.stringify(nameText(path))} ${text}`);
  }

  /** One that is about no entry. */
  say(text: string): void {
    this.#count += 1;
    if (this.#count > SHOWN_MAX) return;
    this.#before();
    this.#output.progress(`warning: ${text}`);
  }

  /** Tells of those that were not shown. */
  end(): void {
    if (this.#count > SHOWN_MAX)
      this.#output.progress(`warning: and ${this.#count - SHOWN_MAX} more like these`);
  }
}

/** Takes a failure to tell: the work is good all the same, and the cluster knows of what was before it. */
export function untold(output: Output): (error: unknown) => void {
  return (error) => {
    const why = error instanceof Error ? error.message : String(error);
    output.progress(`warning: the cluster could not be told of it (${why})`);
  };
}

/** For opening a repository: prints what it warns of. */
export function warningTo(output: Output): { readonly warn: (text: string) => void } {
  return { warn: (text) => output.progress(`warning: ${text}`) };
}
