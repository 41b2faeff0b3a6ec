/** Copies a tree into a sink that may have parts of it already. Restores and copies of every source go through this. */
import { hash } from 'node:crypto';
import { HoldfastError, nameText } from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import type { CopiedEntry, CopySource } from './copy-source.ts';
import { isSafeName } from './entry.ts';
import type { Present, SinkDirectory, SinkEntry, SinkFile } from './sink.ts';

/** How much of a copy is under way at a time. */
export const COPY_LIMITS = {
  /** Files, links and special files. */
  entriesMax: 8,
  /** Directories that are filled beside the walk. Each holds its descriptor and those above. */
  walksMax: 8,
} as const;

/** Errors that no other entry will escape. */
const FINAL: ReadonlySet<string> = new Set(['ENOSPC', 'UNREACHABLE', 'SESSION_EXPIRED']);

/** Counts while a copy runs and when it is done. */
export interface CopyCounts {
  files: number;
  directories: number;
  /** Links, devices, fifos, sockets and further names of files. */
  others: number;
  /** Files that were complete already, or are not to be overwritten. */
  skippedFiles: number;
  /** Names that the source does not have and that were removed, with all below them. */
  removed: number;
  /** Bytes of files written; holes and what was there already not counted. */
  bytesWritten: number;
  /** Bytes of files that are dealt with: written, there already, or holes. */
  bytesDone: number;
  /** Entries that were left out. */
  problems: number;
}

/** The counts of a copy that has done nothing. */
export function noneCopied(): CopyCounts {
  const entries = { files: 0, directories: 0, others: 0, skippedFiles: 0, removed: 0 };
  return { ...entries, bytesWritten: 0, bytesDone: 0, problems: 0 };
}

/**
 * What is replaced, in restic's words. always: whatever it is, of files the parts that differ; if-changed: files of another
 * size or time, and all else; if-newer: what is older than in the source; never: nothing.
 */
export type Overwrite = 'always' | 'if-changed' | 'if-newer' | 'never';

/** How a copy treats what the sink has, and what it tells. */
export interface TreeCopyOptions {
  /** Default: 'if-changed'. */
  readonly overwrite?: Overwrite;
  /** Removes what the source does not have, below the directories that it has. */
  readonly isExact?: boolean;
  /** What the sink had is kept elsewhere. So `isExact` removes first in each directory, which frees space. */
  readonly canBeUndone?: boolean;
  /** Programs may be reading the sink, so a file that changes is written under another name, and renamed when it is whole. */
  readonly isInUse?: boolean;
  /** Nobody reads the sink before a later copy has completed it, so a file that fails may stay half written. */
  readonly isHidden?: boolean;
  /** The sink's root is new, so no directory below it has an owner and a mode that must stay. */
  readonly isNewRoot?: boolean;
  /** With a sink that writes nothing: counts what would be written, and reads no content. */
  readonly isDryRun?: boolean;
  readonly signal?: AbortSignal;
  /** Told of entries that cannot be copied. Without it the first one ends the copy. */
  readonly onProblem?: (path: string, error: unknown) => void;
  readonly onProgress?: (counts: CopyCounts) => void;
}

/** The entries of a directory. */
type Entries<Entry> = Iterable<Entry> | AsyncIterable<Entry>;

/** Names from the sink's root. */
type Path = readonly string[];

/** An entry that has been begun. */
interface Started {
  readonly done: Promise<void>;
}

/** A directory that is to be filled. Without `attributes`, its owner, mode and times stay. */
interface Filling<Entry> {
  readonly attributes: SinkEntry | undefined;
  readonly entries: Entries<Entry>;
  readonly path: Path;
}

/**
 * One copy. It keeps attributes, hard links and holes. After a failure or a kill it can be run again: a file gets its times
 * last, so those that are complete are passed over. Memory: a path for each file with several names, and with `isExact` the
 * entries of the directories under way.
 */
export class TreeCopier<Entry extends CopiedEntry> {
  readonly counts: CopyCounts = noneCopied();
  readonly #source: CopySource<Entry>;
  readonly #options: TreeCopyOptions;
  readonly #gate = new Semaphore(COPY_LIMITS.entriesMax);
  #walks = 0;
  /** Aborted with the first error that ends the copy. Files are written in the background, so the walk would not hear of it. */
  readonly #failed = new AbortController();
  /** The first name of each file that has several. `complete` also rejects if it was left out. */
  readonly #links = new Map<string, { readonly path: Path; readonly complete: Promise<void> }>();
  /** Inodes of the sink that were found with several names. */
  readonly #shared = new Set<bigint>();
  /** Whether a file may be kept though it differs. The next attempt would then keep half a file, too. */
  readonly #mayKeep: boolean;

  constructor(source: CopySource<Entry>, options: TreeCopyOptions) {
    this.#source = source;
    this.#options = options;
    this.#mayKeep = options.overwrite === 'never' || options.overwrite === 'if-newer';
  }

  /**
   * Copies entries, with all below them, into the root of a sink. That gets `attributes` at the end, and is given up in any
   * case. Throws the errors of source and sink, and CORRUPT for a name that would lead out of its directory.
   */
  copy(root: SinkDirectory, entries: Entries<Entry>, attributes?: SinkEntry): Promise<void> {
    return this.#fillDirectory(root, { attributes, entries, path: [] });
  }

  async #fillDirectory(directory: SinkDirectory, filling: Filling<Entry>): Promise<void> {
    const { isExact = false, canBeUndone = false } = this.#options;
    const { attributes, path } = filling;
    let isComplete = false;
    try {
      const all = isExact ? await Array.fromAsync(filling.entries) : undefined;
      if (all !== undefined && canBeUndone) await this.#removeOthers(directory, all, path);
      await this.#children(directory, all ?? filling.entries, path);
      if (all !== undefined && !canBeUndone) await this.#removeOthers(directory, all, path);
      isComplete = true;
    } finally {
      await directory.finish(isComplete ? attributes : undefined);
    }
  }

  async #removeOthers(from: SinkDirectory, entries: readonly Entry[], path: Path): Promise<void> {
    const wanted = new Set(entries.map(({ name }) => name));
    for (const name of await from.names()) {
      if (wanted.has(name)) continue;
      this.#options.signal?.throwIfAborted();
      await this.#attempt([...path, name], () => from.remove(name));
      this.counts.removed++;
    }
  }

  /** Resolves when the entries are complete. */
  async #children(into: SinkDirectory, entries: Entries<Entry>, above: Path): Promise<void> {
    const running = new Map<string, Promise<void>>();
    try {
      for await (const entry of entries) {
        this.#options.signal?.throwIfAborted();
        this.#failed.signal.throwIfAborted();
        // A hostile backup can have a name twice. The last one wins, and does not race with the first.
        if (running.has(entry.name)) await running.get(entry.name);
        const path = [...above, entry.name];
        const started = await this.#attempt(path, () => this.#begin(into, entry, path));
        if (started === undefined) continue;
        const { done } = started;
        running.set(entry.name, done);
        // One that fails stays, to be thrown below.
        done.then(
          () => running.delete(entry.name),
          () => {},
        );
      }
    } finally {
      await Promise.allSettled(running.values());
    }
    await Promise.all(running.values());
    this.#options.onProgress?.(this.counts);
  }

  /** Undefined if the entry needs no more work. */
  async #begin(into: SinkDirectory, entry: Entry, path: Path): Promise<Started | undefined> {
    const choice = (await this.#source.choose?.(entry, path)) ?? 'whole';
    if (choice === 'none') return undefined;
    if (!isSafeName(entry.name))
      throw new HoldfastError('CORRUPT', 'a name would lead out of its directory', {
        detail: { name: entry.name },
      });
    if (await this.#isKept(into, entry)) {
      this.counts.skippedFiles++;
      return undefined;
    }
    if (entry.kind === 'directory')
      return this.#directory(into, entry, { path, isOnTheWay: choice === 'inside' });
    // Nothing is awaited before a first name is noted and queued: other directories are walked at the same time, and its
    // further names must get their permits after it.
    const hasOthers = entry.links > 1 && entry.inode !== 0n;
    const identity = hasOthers ? `${entry.deviceId}:${entry.inode}` : undefined;
    const first = identity === undefined ? undefined : this.#links.get(identity);
    const permit = this.#gate.acquire();
    const complete = permit.then(async () => {
      if (first === undefined) await this.#make(into, entry);
      else await first.complete.then(() => this.#link(into, entry, first.path));
      this.#source.copied?.(entry);
    });
    if (identity !== undefined && first === undefined)
      this.#links.set(identity, { path, complete });
    const done = this.#attempt(path, () => complete).finally(async () => (await permit)());
    done.catch(() => {}); // the walk hears of it a moment later
    await permit;
    return { done };
  }

  /** Whether what is there stays. A directory in the way of the entry is removed if it may be. */
  async #isKept(into: SinkDirectory, entry: Entry): Promise<boolean> {
    const { overwrite = 'if-changed', isExact = false } = this.#options;
    if (!this.#mayKeep && !isExact) return false;
    const there = await into.look(entry.name);
    if (there === undefined) return false;
    const areDirectories = there.kind === 'directory' && entry.kind === 'directory';
    if (areDirectories) return false;
    if (overwrite === 'never') return true;
    if (overwrite === 'if-newer' && there.mtimeNs >= entry.mtimeNs) return true;
    if (there.kind === 'directory' && isExact) {
      await into.remove(entry.name);
      this.counts.removed++;
    }
    return false;
  }

  async #directory(
    into: SinkDirectory,
    entry: Entry,
    { path, isOnTheWay }: { readonly path: Path; readonly isOnTheWay: boolean },
  ): Promise<Started | undefined> {
    // Read first: a directory whose listing is lost is not made.
    const entries = await this.#source.entriesOf(entry);
    const made = await this.#source.attributesOf(entry);
    // One that only leads to what is chosen stays as it is, if it is there.
    // Below a new root, only an earlier attempt can have made it.
    const mayStay = isOnTheWay && this.#options.isNewRoot !== true;
    const stays = mayStay && (await into.look(entry.name))?.kind === 'directory';
    const there = stays ? await into.enter(entry.name) : undefined;
    // The next attempt would leave it as it is, so it gets its owner and mode at once.
    if (isOnTheWay && there === undefined)
      await (await into.directory(made)).finish({ ...made, mode: made.mode | 0o700 });
    const directory = there ?? (await into.directory(made));
    if (there === undefined) this.counts.directories++;
    const attributes = there === undefined ? made : undefined;
    const filled = this.#fillDirectory(directory, { attributes, entries, path }).then(() =>
      this.#source.copied?.(entry),
    );
    // A few directories are filled beside the walk, so that small ones do not wait for each other.
    // Beyond that the walk itself waits, which no other walk can be waiting for.
    if (this.#walks >= COPY_LIMITS.walksMax) return filled.then(() => undefined);
    this.#walks++;
    return { done: this.#attempt(path, () => filled).finally(() => this.#walks--) };
  }

  async #link(into: SinkDirectory, entry: Entry, existing: Path): Promise<void> {
    // In an earlier attempt this may have been the first name.
    if (this.#mayKeep) await into.remove(partNameOf(entry));
    await into.link(entry, existing);
    this.counts.others++;
  }

  async #make(into: SinkDirectory, entry: Entry): Promise<void> {
    this.#failed.signal.throwIfAborted();
    const made = await this.#source.attributesOf(entry);
    if (entry.kind === 'file') await this.#file(into, entry, made);
    else {
      await into.special(made);
      this.counts.others++;
    }
    this.#options.onProgress?.(this.counts);
  }

  async #file(into: SinkDirectory, entry: Entry, made: SinkEntry): Promise<void> {
    const { overwrite, isInUse = false, isDryRun, onProblem, onProgress } = this.#options;
    const compare = overwrite === 'always';
    // What is there must stay whole if the file is left out.
    const mayBeLeftOut = onProblem !== undefined && this.#options.isHidden !== true;
    const isAtRisk = mayBeLeftOut && (await into.look(entry.name)) !== undefined;
    const isAside = isInUse && (compare || !isAlike(await into.look(entry.name), entry));
    const fresh = this.#mayKeep || isAside;
    const partName = fresh || isAtRisk || isInUse ? partNameOf(entry) : undefined;
    const trusts = (there: Pick<Present, 'inode' | 'links'>) => this.#trusts(entry, there);
    const file = await into.file(made, { compare, fresh, partName, trusts });
    if (file === undefined) {
      this.counts.skippedFiles++;
      this.counts.bytesDone += entry.size;
      return;
    }
    if (isDryRun === true) {
      this.counts.files++;
      this.counts.bytesWritten += entry.size;
      this.counts.bytesDone += entry.size;
      return file.abandon();
    }
    try {
      if (isAtRisk && !file.isNew) await this.#source.fill(unchanging(file), entry, () => {});
      await this.#source.fill(file, entry, (bytesDone, bytesWritten) => {
        this.counts.bytesDone += bytesDone;
        this.counts.bytesWritten += bytesWritten;
        onProgress?.(this.counts);
      });
    } catch (error) {
      await file.abandon();
      // Half a file under its name would be taken for the whole one.
      if (this.#mayLeaveOut(error) && file.isNew) await into.remove(partName ?? entry.name);
      // What cannot be removed now, the next attempt replaces.
      else if (isAside) await into.remove(partNameOf(entry)).catch(() => {});
      throw error;
    }
    await file.finish();
    this.counts.files++;
  }

  /** Size and time say nothing of a file that was linked since: it may be another one of the source. */
  #trusts(entry: Entry, { inode, links }: Pick<Present, 'inode' | 'links'>): boolean {
    if (this.#shared.has(inode)) return false;
    if (links <= 1) return true;
    this.#shared.add(inode);
    return links <= entry.links;
  }

  /** Goes on without an entry that fails, if it may. Otherwise it ends the copy by throwing. */
  async #attempt<T>(path: Path, step: () => Promise<T>): Promise<T | undefined> {
    try {
      return await step();
    } catch (error) {
      try {
        if (!this.#mayLeaveOut(error)) throw atPath(error, path);
        this.counts.problems++;
        this.#options.onProblem?.(path.join('/'), error);
        return undefined;
      } catch (reason) {
        this.#failed.abort(reason);
        throw reason;
      }
    }
  }

  #mayLeaveOut(error: unknown): boolean {
    const { onProblem, signal } = this.#options;
    if (onProblem === undefined || signal?.aborted === true || this.#failed.signal.aborted)
      return false;
    return !(error instanceof HoldfastError && FINAL.has(error.code));
  }
}

/** The same in each attempt, so that the next one replaces what was left. */
function partNameOf({ name }: CopiedEntry): string {
  return `.holdfast-part-${hash('sha256', Buffer.from(name, 'latin1'))}`;
}

function isAlike(there: Present | undefined, { size, mtimeNs }: CopiedEntry): boolean {
  return there?.kind === 'file' && there.size === size && there.mtimeNs === mtimeNs;
}

/** The file for a trial, which finds out whether the source can be read. */
function unchanging(file: SinkFile): SinkFile {
  const skip = async (): Promise<void> => {};
  const changes = { write: skip, punch: skip, finish: skip, abandon: skip };
  return { isNew: file.isNew, read: file.read.bind(file), ...changes };
}

/** Damage with the place where it was met. Other errors name theirs. */
function atPath(error: unknown, path: Path): unknown {
  if (!(error instanceof HoldfastError) || error.code !== 'CORRUPT') return error;
  if (error.detail['path'] !== undefined) return error;
  const text = nameText(path.join('/'));
  return new HoldfastError('CORRUPT', `${JSON.stringify(text)}: ${error.message}`, {
    cause: error,
    detail: { path: text },
  });
}
