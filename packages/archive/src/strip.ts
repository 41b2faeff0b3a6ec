/** Takes leading directories off the paths of an archive, as `tar --strip-components` does. */
import { HoldfastError } from '@holdfast/protocol';
import type { ArchivedEntry, ArchiveWarning } from './entry.ts';
import { shown } from './safe-path.ts';

/** Strips the entries of one archive. As for GNU tar and bsdtar, `.` counts as a component, and a leading slash does not. */
export class Stripping {
  readonly #count: number;
  readonly #warn: ArchiveWarning;
  #firstTop: string | undefined;
  #isMerging = false;
  #hasKept = false;

  constructor(count: number, warn: ArchiveWarning) {
    this.#count = count;
    this.#warn = warn;
  }

  /** Whether entries of different directories have come together: then equal names are not versions of one file. */
  get isMerging(): boolean {
    return this.#isMerging;
  }

  /**
   * The entries that are left. The first directory that is stripped whole becomes the root, so that what was private stays so.
   * BAD_REQUEST when none is left, or a hard link loses its file.
   */
  async *of(entries: AsyncIterable<ArchivedEntry>): AsyncGenerator<ArchivedEntry> {
    if (this.#count === 0) return yield* entries;
    for await (const entry of entries) {
      const stripped = this.#strip(entry);
      if (stripped !== undefined) yield stripped;
    }
    if (!this.#hasKept) throw this.#refusal('leaves nothing of the archive');
  }

  #strip(entry: ArchivedEntry): ArchivedEntry | undefined {
    const { top, path } = this.#split(entry.path);
    if (path === '' && entry.kind !== 'directory') {
      this.#warn(entry.path, 'is left out: nothing of its name is left after stripping');
      return undefined;
    }
    if (top === undefined) return undefined;
    this.#firstTop ??= top;
    if (path === '') return top === this.#firstTop ? { ...entry, path } : undefined;
    this.#isMerging ||= top !== this.#firstTop;
    this.#hasKept = true;
    if (entry.linkTo === undefined) return { ...entry, path };
    const { path: linkTo } = this.#split(entry.linkTo);
    if (linkTo !== '') return { ...entry, path, linkTo };
    throw this.#refusal(`leaves out the file of the hard link ${shown(entry.path)}`);
  }

  /** `top` is undefined for a path of fewer components. */
  #split(whole: string): { top: string | undefined; path: string } {
    const names = whole.split('/').filter((name) => name !== '');
    const top = names.length < this.#count ? undefined : names.slice(0, this.#count).join('/');
    return { top, path: names.slice(this.#count).join('/') };
  }

  #refusal(what: string): HoldfastError {
    const message = `--strip-components ${this.#count} ${what}; give a smaller number`;
    return new HoldfastError('BAD_REQUEST', message);
  }
}
