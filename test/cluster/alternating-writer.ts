/** A program that writes to several files in turn, so that their sizes tell whether a copy of them is of one instant. */
import { type FileHandle, open } from 'node:fs/promises';
import { until } from '../demo/local-cluster.ts';

/** Appends a byte to each file, one after the other and without `fsync`, until it is disposed of. */
export class AlternatingWriter implements AsyncDisposable {
  /** Rounds in which every file has got its byte. */
  rounds = 0;
  /** When its last write returned, by performance.now(). */
  wroteAtMs = performance.now();
  readonly #done: Promise<void>;
  #failure: unknown;
  #isStopped = false;

  constructor(paths: readonly string[]) {
    this.#done = this.#write(paths).catch((error: unknown) => {
      this.#failure = error;
    });
  }

  async #write(paths: readonly string[]): Promise<void> {
    await using opened = new AsyncDisposableStack();
    const files: FileHandle[] = [];
    for (const path of paths) files.push(opened.use(await open(path, 'w')));
    for (; !this.#isStopped; this.rounds++)
      for (const file of files) {
        await file.write('x', this.rounds);
        this.wroteAtMs = performance.now();
      }
  }

  /** Resolves when it has written some more. Throws the error of a write. */
  async goesOn(): Promise<void> {
    const wanted = this.rounds + 20;
    await until('more writes', () => this.rounds >= wanted || this.#failure !== undefined);
    if (this.#failure !== undefined) throw this.#failure;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }
}

/** Whether the files, in the writer's order, had these sizes at some moment. */
export function isOfOneInstant(sizes: readonly number[]): boolean {
  const [first = 0] = sizes;
  return sizes.every((size, index) => size <= (sizes[index - 1] ?? size) && size >= first - 1);
}
