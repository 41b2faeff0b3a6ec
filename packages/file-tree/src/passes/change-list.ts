/** What has to be done so that a copy equals its source, and doing it. */
import { deserialize, serialize } from 'node:v8';
import { copyTree, type TreeRequest } from '../copy-tree.ts';
import type { SinkDirectory, TreeSink } from '../sink.ts';
import type { SourceEntry, TreeSource } from '../source.ts';
import { type CopyCounts, noneCopied } from '../tree-copier.ts';

const NS_PER_S = 1_000_000_000n;

/** A directory that differs, or leads to something that does. */
interface Touched {
  readonly entry: SourceEntry;
  /** Lists of entries to copy, outside the heap: in the first pass, these are all that the source has. */
  readonly packed: Buffer[];
  readonly below: Touched[];
  /** Names to remove from the copy. */
  readonly surplus: string[];
}

/** The entries to copy and the names to remove. Paths are those of a TreeSource. */
export class ChangeList {
  /** Entries to copy, with the directories that lead to them, but without the root. */
  entries = 0;
  /** Of the files among them, holes included. */
  bytes = 0;
  /** Names to remove, each with all below it. */
  removals = 0;
  /** Whether an entry's st_ctime is a whole second, as where a file system keeps no finer times. */
  hasCoarseTimes = false;
  /** When the last change was added, on the clock of `performance`. */
  foundAtMs = 0;
  readonly #directoryAt: (path: string) => SourceEntry;
  readonly #touched = new Map<string, Touched>();

  /** `directoryAt` gives the source's entry of a directory. */
  constructor(directoryAt: (path: string) => SourceEntry) {
    this.#directoryAt = directoryAt;
  }

  get isEmpty(): boolean {
    return this.#touched.size === 0;
  }

  /** The path of one directory in each file system that has changes. */
  get fileSystems(): string[] {
    const paths = this.#touched
      .entries()
      .map(([path, { entry }]) => [entry.deviceId, path] as const);
    return [...new Map(paths).values()];
  }

  /** Whether the directory is written, or anything below it. */
  touches(path: string): boolean {
    return this.#touched.has(path);
  }

  /** Has a directory made, or its attributes set. */
  addDirectory(path: string): void {
    this.#touch(path);
  }

  /** Has entries of a directory copied. None is a directory. */
  addEntries(path: string, entries: readonly SourceEntry[]): void {
    if (entries.length === 0) return;
    this.#touch(path).packed.push(serialize(entries));
    this.entries += entries.length;
    for (const entry of entries) this.#note(entry);
  }

  /** Has a name removed from a directory of the copy, before anything is copied. */
  addRemoval(path: string, name: string): void {
    this.#touch(path).surplus.push(name);
    this.removals++;
  }

  #touch(path: string): Touched {
    return this.#touched.getOrInsertComputed(path, () => {
      const touched = { entry: this.#directoryAt(path), packed: [], below: [], surplus: [] };
      this.#note(touched.entry);
      if (path === '') return touched;
      this.#touch(path.slice(0, Math.max(0, path.lastIndexOf('/')))).below.push(touched);
      this.entries++;
      return touched;
    });
  }

  #note({ size, ctimeNs }: SourceEntry): void {
    this.bytes += size;
    this.hasCoarseTimes ||= ctimeNs % NS_PER_S === 0n;
    this.foundAtMs = performance.now();
  }

  /**
   * Makes the changes in a copy that nobody reads. Files are compared, and only their parts that differ are written. `onCopied` is
   * also told of the root. Throws as `copyTree`.
   */
  async apply(sink: TreeSink, request: TreeRequest): Promise<CopyCounts> {
    const root = this.#touched.get('');
    if (root === undefined) return noneCopied();
    if (this.removals > 0) await removeSurplus(await sink.root(), root, request.signal);
    const source = this.#only(root, request.source);
    const counts = await copyTree(sink, { ...request, source, isHidden: true });
    request.onCopied?.('', root.entry);
    return { ...counts, removed: this.removals };
  }

  /** The source without what is to stay as it is. */
  #only(root: Touched, source: TreeSource): TreeSource {
    const touched = this.#touched;
    return {
      root: async () => root.entry,
      async *list(path) {
        const { packed = [], below = [] } = touched.get(path) ?? {};
        for (const bytes of packed) yield* deserialize(bytes) as SourceEntry[];
        for (const { entry } of below) yield entry;
      },
      xattrs: (path, entry) => source.xattrs(path, entry),
      open: (path, entry) => source.open(path, entry),
    };
  }
}

function hasSurplus({ surplus, below }: Touched): boolean {
  return surplus.length > 0 || below.some(hasSurplus);
}

/** Gives the directory up in any case. */
async function removeSurplus(
  directory: SinkDirectory,
  { surplus, below }: Touched,
  signal: AbortSignal | undefined,
): Promise<void> {
  try {
    for (const name of surplus) {
      signal?.throwIfAborted();
      await directory.remove(name);
    }
    for (const touched of below.filter(hasSurplus)) {
      const entered = await directory.enter(touched.entry.name);
      if (entered !== undefined) await removeSurplus(entered, touched, signal);
    }
  } finally {
    await directory.finish();
  }
}
