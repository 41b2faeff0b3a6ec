/** Walks a tree in the order that archives have: a directory before its content, names by their bytes. */

import {
  type SourceEntry,
  type SourceFile,
  type TreeSource,
  WalkListings,
  type Xattr,
} from '@holdfast/file-tree';
import { HoldfastError } from '@holdfast/protocol';
import type { ArchiveWarning } from './entry.ts';
import { ARCHIVE_LIMITS } from './limits.ts';

/** An entry of a walk. */
export interface Walked {
  /** Names from the root, joined by '/'; '' is the root. */
  readonly path: string;
  readonly entry: SourceEntry;
  readonly xattrs: readonly Xattr[];
  /** Path of the same file earlier in the walk. */
  readonly sameAs?: string;
  /** Of a regular file; closed by the walk when the next entry is asked for. */
  readonly file?: SourceFile;
}

/** What a writer of archives tells while it goes on. */
export interface WriterReport {
  readonly onWarning: ArchiveWarning;
  /** An entry is complete. */
  readonly onEntry: (walked: Walked) => void;
}

/** A file whose first bytes are there already. */
class StartedFile implements SourceFile {
  readonly size: number;
  readonly #file: SourceFile;
  readonly #first: Uint8Array;
  readonly #ranges: Awaited<ReturnType<SourceFile['dataRanges']>>;

  private constructor(
    file: SourceFile,
    ranges: Awaited<ReturnType<SourceFile['dataRanges']>>,
    first: Uint8Array,
  ) {
    this.size = file.size;
    this.#file = file;
    this.#ranges = ranges;
    this.#first = first;
  }

  static async of(file: SourceFile, holes: boolean): Promise<StartedFile> {
    const ranges = holes ? await file.dataRanges() : undefined;
    const isSmall = ranges === undefined && file.size <= ARCHIVE_LIMITS.aheadBytes;
    const first = Buffer.alloc(isSmall ? file.size : 0);
    const count = first.length === 0 ? 0 : await file.read(first, 0);
    return new StartedFile(file, ranges, first.subarray(0, count));
  }

  async read(into: Uint8Array, offset: number): Promise<number> {
    if (offset >= this.#first.length) return this.#file.read(into, offset);
    const there = this.#first.subarray(offset, offset + into.length);
    into.set(there);
    if (there.length === into.length) return there.length;
    const rest = into.subarray(there.length);
    return there.length + (await this.#file.read(rest, offset + there.length));
  }

  dataRanges(): ReturnType<SourceFile['dataRanges']> {
    return Promise.resolve(this.#ranges);
  }

  changedRanges(): ReturnType<SourceFile['changedRanges']> {
    return this.#file.changedRanges();
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/** Paths of files with several names; each forgotten with its last name. */
class FirstNames {
  readonly #first = new Map<string, { readonly path: string; left: number }>();
  readonly #lost = new Set<string>();

  /** The path under which a file was seen before; remembers this one when there is none. */
  of(entry: SourceEntry, path: string): string | undefined {
    if (entry.kind === 'directory' || entry.links < 2) return undefined;
    const identity = `${entry.deviceId}:${entry.inode}`;
    const known = this.#first.get(identity);
    if (known === undefined) {
      this.#first.set(identity, { path, left: entry.links - 1 });
      return undefined;
    }
    known.left -= 1;
    if (known.left <= 0) this.#first.delete(identity);
    return known.path;
  }

  /** A name was gone when its turn came: another one must be the first. */
  lose(entry: SourceEntry, path: string): void {
    if (entry.links < 2) return;
    this.#first.delete(`${entry.deviceId}:${entry.inode}`);
    this.#lost.add(path);
  }

  isLost(path: string): boolean {
    return this.#lost.has(path);
  }
}

/** How a tree is walked. */
export interface WalkOptions {
  readonly warn: ArchiveWarning;
  /** Whether further names of a file say so; else each has the content. */
  readonly hardLinks: boolean;
  /** Whether files tell of their holes; else they seem to have none. */
  readonly holes: boolean;
}

class Walk {
  readonly #source: TreeSource;
  readonly #listings: WalkListings;
  readonly #warn: ArchiveWarning;
  readonly #names = new FirstNames();
  readonly #hardLinks: boolean;
  readonly #holes: boolean;

  constructor(source: TreeSource, { warn, hardLinks, holes }: WalkOptions) {
    this.#source = source;
    this.#listings = new WalkListings(source, byName);
    this.#warn = warn;
    this.#hardLinks = hardLinks;
    this.#holes = holes;
  }

  /** Everything below the root, prepared ahead of its turn. */
  async *below(root: SourceEntry): AsyncGenerator<Walked> {
    const coming = this.#begun(root);
    const ahead: Promise<Walked | undefined>[] = [];
    try {
      for (;;) {
        while (ahead.length < ARCHIVE_LIMITS.aheadEntries) {
          const next = await coming.next();
          if (next.done === true) break;
          ahead.push(next.value.preparing);
        }
        if (ahead.length === 0) return;
        let walked = await ahead.shift();
        if (walked?.sameAs !== undefined && this.#names.isLost(walked.sameAs))
          walked = await this.#prepare(walked.path, walked.entry);
        if (walked !== undefined) yield* once(walked);
      }
    } finally {
      for (const rest of await Promise.allSettled(ahead))
        if (rest.status === 'fulfilled') await rest.value?.file?.close();
    }
  }

  /**
   * Begins to prepare each entry, in the order of the archive: that decides which name of a file is its first.
   * The directories on the way are a list: generators that delegate to each other would take as much of
   * the stack at every entry as the tree is deep.
   */
  async *#begun(root: SourceEntry): AsyncGenerator<{ preparing: Promise<Walked | undefined> }> {
    const way = [this.#entries('', root)];
    for (let last = way.at(-1); last !== undefined; last = way.at(-1)) {
      const next = await last.next();
      if (next.done === true) {
        way.pop();
        continue;
      }
      const { path, entry } = next.value;
      const preparing = this.#prepare(path, entry);
      preparing.catch(() => {});
      yield { preparing };
      if (entry.kind === 'directory' && (await preparing) !== undefined)
        way.push(this.#entries(path, entry));
    }
  }

  /** What is in one directory. */
  async *#entries(
    path: string,
    entry: SourceEntry,
  ): AsyncGenerator<Pick<Walked, 'path' | 'entry'>> {
    try {
      for await (const child of this.#listings.list(path, entry))
        yield { path: path === '' ? child.name : `${path}/${child.name}`, entry: child };
    } catch (error) {
      if (!isGone(error)) throw error;
      this.#warn(path, 'was removed meanwhile');
    }
  }

  /** `undefined` for what was removed since its directory was listed. */
  async #prepare(path: string, entry: SourceEntry): Promise<Walked | undefined> {
    const sameAs = this.#hardLinks ? this.#names.of(entry, path) : undefined;
    if (sameAs !== undefined) return { path, entry, xattrs: [], sameAs };
    try {
      const xattrs = await this.#source.xattrs(path, entry);
      if (entry.kind !== 'file') return { path, entry, xattrs };
      const file = await this.#source.open(path, entry);
      try {
        return { path, entry, xattrs, file: await StartedFile.of(file, this.#holes) };
      } catch (error) {
        await file.close();
        throw error;
      }
    } catch (error) {
      if (!isGone(error)) throw error;
      this.#names.lose(entry, path);
      this.#warn(path, 'was removed meanwhile');
      return undefined;
    }
  }
}

async function* byName(listing: AsyncIterable<SourceEntry>): AsyncGenerator<SourceEntry> {
  const entries: SourceEntry[] = [];
  for await (const entry of listing) entries.push(entry);
  yield* entries.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
}

async function* once(walked: Walked): AsyncGenerator<Walked> {
  try {
    yield walked;
  } finally {
    await walked.file?.close();
  }
}

function isGone(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === 'NOT_FOUND';
}

/** Walks a tree, its root first. Memory: the entries of the directories on the way, and what is read ahead. */
export async function* walk(source: TreeSource, options: WalkOptions): AsyncGenerator<Walked> {
  const root = await source.root();
  yield { path: '', entry: root, xattrs: await source.xattrs('', root) };
  yield* new Walk(source, options).below(root);
}

/** Bytes of a range of a file; what has vanished from its end since reads as zeros, and is told. */
export async function* contentOf(
  file: SourceFile,
  range: { readonly offset: number; readonly length: number },
  onShort: () => void,
): AsyncGenerator<Buffer> {
  const end = range.offset + range.length;
  for (let at = range.offset; at < end;) {
    const bytes = Buffer.alloc(Math.min(ARCHIVE_LIMITS.readBytes, end - at));
    const count = await file.read(bytes, at);
    if (count < bytes.length) onShort();
    yield bytes;
    at += bytes.length;
  }
}
