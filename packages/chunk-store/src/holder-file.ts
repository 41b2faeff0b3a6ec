/** Writes down for whom space is reserved, so that it still is after a restart. */
import { join } from 'node:path';
import { parseSealedJson, readIfPresent, sealedJson, writeDurably } from '@holdfast/durable';
import { z } from 'zod';

const NAME = 'shares.json';
const CONTENT = z.object({ holders: z.array(z.string()) });

/** The holders of shares, in a store's directory. It may name some whose share has lapsed. */
export class HolderFile {
  /** Those that it named when it was opened. */
  readonly found: readonly string[];
  readonly #path: string;
  /** Those that it names when the last write has ended; undefined after one that failed. */
  #holders: ReadonlySet<string> | undefined;
  #written = Promise.resolve(true);

  private constructor(path: string, found: readonly string[]) {
    this.#path = path;
    this.found = found;
    this.#holders = new Set(found);
  }

  /** Never throws: a file that cannot be read names nobody, and `onDamage` is told. */
  static async open(
    directory: string,
    onDamage?: (fields: Readonly<Record<string, unknown>>) => void,
  ): Promise<HolderFile> {
    const path = join(directory, NAME);
    try {
      const text = await readIfPresent(path);
      const holders = text === undefined ? [] : CONTENT.parse(parseSealedJson(text)).holders;
      return new HolderFile(path, holders);
    } catch (error) {
      onDamage?.({ error, during: 'reading for whom space is set aside' });
      return new HolderFile(path, []);
    }
  }

  /** True: the file names `holder`, durably. It is written only when it does not yet, and names `all` then. */
  include(holder: string, all: () => readonly string[]): Promise<boolean> {
    return this.#holders?.has(holder) === true ? this.#written : this.keep(all());
  }

  /** True: the file names just these, durably. Never rejects. */
  keep(all: readonly string[]): Promise<boolean> {
    const holders = new Set(all);
    if (this.#holders?.symmetricDifference(holders).size === 0) return this.#written;
    this.#holders = holders;
    this.#written = this.#written.then(() => this.#write(holders));
    return this.#written;
  }

  async #write(holders: ReadonlySet<string>): Promise<boolean> {
    try {
      await writeDurably(this.#path, sealedJson({ holders: [...holders] }), 0o600);
      return true;
    } catch {
      // Nothing is promised on it then. A disk that has failed shows with the next chunk.
      if (this.#holders === holders) this.#holders = undefined;
      return false;
    }
  }
}
