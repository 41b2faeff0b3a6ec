/**
 * Keeps the pieces of one append in order. The kernel sends those of a large asynchronous write all at once, and each goes
 * to the end of the file as it is at that time: a short last piece would overtake the others.
 */
export class AppendOrder {
  /** The newest append that is under way, by handle. */
  readonly #newest = new Map<number, Promise<unknown>>();

  /** Runs an append after those of the same open file that are under way. When one of these fails, so does this one. */
  async run<T>(handle: number, append: () => Promise<T>): Promise<T> {
    const work = this.#newest.get(handle)?.then(append) ?? append();
    this.#newest.set(handle, work);
    try {
      return await work;
    } finally {
      if (this.#newest.get(handle) === work) this.#newest.delete(handle);
    }
  }
}
