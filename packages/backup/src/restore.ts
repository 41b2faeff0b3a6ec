/** Restores a snapshot, or a path of one, into a sink. */

import { isSafeName, type Present, type SinkDirectory, type TreeSink } from '@holdfast/file-tree';
import { HoldfastError, nameText } from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import { FileFiller } from './file-filler.ts';
import { type StorageId, storageIdOf } from './format/ids.ts';
import type { BackupSnapshot } from './format/snapshot.ts';
import type { TreeNode } from './format/tree.ts';
import { BACKUP_LIMITS } from './limits.ts';
import type { BlobIndex } from './repository/blob-index.ts';
import { BlobReader } from './repository/blob-reader.ts';
import { loadIndexToRead } from './repository/load-index.ts';
import { withReadLock } from './repository/locks.ts';
import type { Repository } from './repository/repository.ts';
import { meantOf } from './tree/meant.ts';
import type { PathFilter } from './tree/patterns.ts';

/** Counts while a restore runs and when it is done. */
export interface RestoreCounts {
  files: number;
  directories: number;
  /** Links, devices, fifos, sockets and further names of files. */
  others: number;
  /** Files that were complete already, or are not to be overwritten. */
  skippedFiles: number;
  /** Names that the backup does not have and that were removed, with all below them. */
  removed: number;
  /** Bytes of files written; holes and what was there already not counted. */
  bytesWritten: number;
  /** Bytes of files that are dealt with: written, there already, or holes. */
  bytesDone: number;
  /** Bytes fetched from the store. */
  bytesFetched: number;
  problems: number;
}

/** Counts of a restore that has done nothing. */
export function noneRestored(): RestoreCounts {
  const bytes = { bytesWritten: 0, bytesDone: 0, bytesFetched: 0 };
  return {
    files: 0,
    directories: 0,
    others: 0,
    skippedFiles: 0,
    removed: 0,
    ...bytes,
    problems: 0,
  };
}

/**
 * restic's words. always: whatever it is, of files the parts that differ; if-changed: files of another
 * size or time, and all else; if-newer: what is older than in the backup; never: nothing.
 */
export type Overwrite = 'always' | 'if-changed' | 'if-newer' | 'never';

/** What to restore and where. */
export interface RestoreOptions {
  readonly snapshot: BackupSnapshot;
  readonly sink: TreeSink;
  /**
   * What of the snapshot: `/` (all), a directory whose content becomes the sink's root, or a single
   * file that is put there.
   */
  readonly path?: string;
  /** The name that a single file or link gets, latin1; its own without it. */
  readonly entryName?: string | undefined;
  /** What becomes of what is there already; 'if-changed' without it. */
  readonly overwrite?: Overwrite;
  /** Removes what the backup does not have, below the directories that it has. EINVAL for a single file. */
  readonly isExact?: boolean;
  /** What the sink had is kept elsewhere. So `isExact` removes first in each directory, which frees space. */
  readonly canBeUndone?: boolean;
  /** Which entries; paths count from what is restored. EINVAL together with `isExact`. */
  readonly filter?: PathFilter;
  /**
   * Nobody has given the sink's root an owner and a mode: it gets those of the directory that is restored,
   * even in part, or that holds the file. Else what was private there could be read by all.
   */
  readonly isNewRoot?: boolean;
  /** With a sink that writes nothing: counts what would be written, and fetches no content. */
  readonly isDryRun?: boolean;
  readonly lockWaitMs?: number;
  /** Reads without a lock. A prune that is at work can make it miss data, but never read wrong bytes. */
  readonly ignoresLocks?: boolean;
  /** Told when it goes on without a lock, because the store is full or may not be written to. */
  readonly onUnlocked?: () => void;
  readonly signal?: AbortSignal;
  /** Told of entries that cannot be restored; without it the first one ends the restore. */
  readonly onProblem?: (path: string, error: unknown) => void;
  readonly onProgress?: (counts: RestoreCounts) => void;
}

interface Pending {
  readonly done: Promise<void>;
  /** Rejects, too, when the entry was left out for a problem. */
  readonly complete: Promise<void>;
}

function pending(done: Promise<void>, complete: Promise<void> = done): Pending {
  done.catch(() => {});
  complete.catch(() => {});
  return { done, complete };
}

class RestoreRun {
  readonly counts = noneRestored();
  readonly #options: RestoreOptions;
  readonly #reader: BlobReader;
  readonly #signal: AbortSignal;
  readonly #gate = new Semaphore(BACKUP_LIMITS.restoresMax);
  #walks = 0;
  /** Aborted with the first error that ends the restore. Files are written in the background, so the walk would not hear of it. */
  readonly #failed = new AbortController();
  readonly #links = new Map<string, { names: readonly string[]; done: Promise<void> }>();
  /** Inodes of the sink that were found with several names. */
  readonly #shared = new Set<bigint>();
  readonly #filler: FileFiller;
  /** Whether a file may be kept though it differs. The next attempt would then keep half a file, too. */
  readonly #mayKeep: boolean;
  /** Whether just one file is restored. Programs may be using its directory, so it gets its name only when it is whole. */
  #isSingle = false;

  constructor(
    repository: Repository,
    options: RestoreOptions,
    parts: { index: BlobIndex; signal: AbortSignal },
  ) {
    this.#options = options;
    this.#mayKeep = options.overwrite === 'never' || options.overwrite === 'if-newer';
    this.#signal = parts.signal;
    this.#reader = new BlobReader(repository, parts.index, parts.signal);
    this.#filler = new FileFiller(this.#reader, parts.signal);
  }

  async root(): Promise<void> {
    const { snapshot, sink, path = '/', filter, isExact } = this.#options;
    if (filter !== undefined && isExact === true)
      throw new HoldfastError('EINVAL', 'a filter and an exact restore do not go together');
    const names = Buffer.from(path)
      .toString('latin1')
      .split('/')
      .filter((name) => name !== '');
    let node: TreeNode | undefined;
    let parent: TreeNode | undefined;
    let tree: StorageId | undefined = snapshot.tree;
    for (const name of names) {
      const nodes: readonly TreeNode[] =
        tree === undefined ? [] : await this.#reader.readTree(tree);
      parent = node;
      node = nodes.find((child) => child.name === name);
      tree = node?.subtree;
      if (node === undefined) throw new HoldfastError('NOT_FOUND', `the backup has no ${path}`);
    }
    const isFile = node !== undefined && node.kind !== 'directory';
    this.#isSingle = isFile;
    const name = this.#options.entryName ?? node?.name ?? '';
    const nodes = isFile
      ? [{ ...node!, name }]
      : tree === undefined
        ? []
        : await this.#reader.readTree(tree);
    if (isFile && this.#options.isExact === true)
      throw new HoldfastError(
        'EINVAL',
        `${path} is a file: everything else in its directory would be removed`,
      );
    // Of a directory that was there and gets only a part, owner, mode and times stay.
    const isPart = isFile || filter?.isPart === true;
    const own = isPart && this.#options.isNewRoot !== true ? undefined : isFile ? parent : node;
    await this.#fillDirectory(await sink.root(), own, { nodes, names: [] });
  }

  async #fillDirectory(
    directory: SinkDirectory,
    node: TreeNode | undefined,
    { nodes, names }: { nodes: readonly TreeNode[]; names: readonly string[] },
  ): Promise<void> {
    const { isExact = false, canBeUndone = false } = this.#options;
    let isComplete = false;
    try {
      if (isExact && canBeUndone) await this.#removeOthers(directory, nodes, names);
      await this.#children(directory, nodes, names);
      if (isExact && !canBeUndone) await this.#removeOthers(directory, nodes, names);
      isComplete = true;
    } finally {
      await directory.finish(isComplete ? node : undefined);
    }
  }

  async #removeOthers(
    directory: SinkDirectory,
    nodes: readonly TreeNode[],
    names: readonly string[],
  ): Promise<void> {
    const wanted = new Set(nodes.map(({ name }) => name));
    for (const name of await directory.names()) {
      if (wanted.has(name)) continue;
      this.#signal.throwIfAborted();
      await this.#attempt([...names, name], () => directory.remove(name));
      this.counts.removed++;
    }
  }

  /** Whether what is there stays; what stands in the way of the entry goes when it may. */
  async #isKept(into: SinkDirectory, node: TreeNode): Promise<boolean> {
    const { overwrite = 'if-changed', isExact = false } = this.#options;
    if (!this.#mayKeep && !isExact) return false;
    const there = await into.look(node.name);
    if (there === undefined) return false;
    const areDirectories = there.kind === 'directory' && node.kind === 'directory';
    if (areDirectories) return false;
    if (overwrite === 'never') return true;
    if (overwrite === 'if-newer' && there.mtimeNs >= node.mtimeNs) return true;
    if (there.kind === 'directory' && isExact) {
      await into.remove(node.name);
      this.counts.removed++;
    }
    return false;
  }

  /** Restores entries; resolves when they are complete. */
  async #children(
    into: SinkDirectory,
    nodes: readonly TreeNode[],
    names: readonly string[],
  ): Promise<void> {
    const started: Pending[] = [];
    const choice = { filter: this.#options.filter, reader: this.#reader, signal: this.#signal };
    try {
      for (const node of nodes) {
        this.#signal.throwIfAborted();
        this.#failed.signal.throwIfAborted();
        const path = [...names, node.name];
        const step = await this.#attempt(path, async () => {
          const meant = await meantOf(node, path, choice);
          return meant === 'none' ? undefined : this.#node(into, node, { path, meant });
        });
        if (step !== undefined) started.push(step);
      }
    } finally {
      await Promise.allSettled(started.map(({ done }) => done));
    }
    await Promise.all(started.map(({ done }) => done));
    this.counts.bytesFetched = this.#reader.fetchedBytes;
    this.#options.onProgress?.(this.counts);
  }

  /** Begins an entry; directories are walked here, so that the walk stays in order. */
  async #node(
    into: SinkDirectory,
    node: TreeNode,
    { path, meant }: { readonly path: readonly string[]; readonly meant: 'whole' | 'inside' },
  ): Promise<Pending> {
    if (!isSafeName(node.name))
      throw new HoldfastError('CORRUPT', 'a name in the backup would lead out of its directory', {
        detail: { name: node.name },
      });
    if (await this.#isKept(into, node)) {
      this.counts.skippedFiles++;
      return pending(Promise.resolve());
    }
    if (node.kind === 'directory') return this.#directory(into, node, { path, meant });
    if (node.links < 2 || node.inode === 0n) return this.#begin(into, node, path);
    const identity = `${node.deviceId}:${node.inode}`;
    const first = this.#links.get(identity);
    if (first === undefined) return this.#firstOf(identity, into, { node, path });
    this.counts.others++;
    return pending(
      this.#attempt(path, async () => {
        await first.done;
        // In an earlier attempt this may have been the first name.
        if (this.#mayKeep) await into.remove(partNameOf(node));
        await into.link(node, first.names);
      }),
    );
  }

  /** The first name of a file with several. It is noted before anything is awaited: other directories are walked at the same time. */
  async #firstOf(
    identity: string,
    into: SinkDirectory,
    { node, path }: { node: TreeNode; path: readonly string[] },
  ): Promise<Pending> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#links.set(identity, { names: path, ...pending(promise) });
    try {
      const step = await this.#begin(into, node, path);
      step.complete.then(resolve, reject);
      return step;
    } catch (error) {
      reject(error);
      throw error;
    }
  }

  async #begin(into: SinkDirectory, node: TreeNode, path: readonly string[]): Promise<Pending> {
    if (node.kind !== 'file') {
      this.counts.others++;
      await into.special(node);
      return pending(Promise.resolve());
    }
    const release = await this.#gate.acquire();
    const complete = this.#file(into, node);
    const task = this.#attempt(path, () => complete);
    return pending(task.finally(release), complete);
  }

  async #directory(
    into: SinkDirectory,
    node: TreeNode,
    { path, meant }: { readonly path: readonly string[]; readonly meant: 'whole' | 'inside' },
  ): Promise<Pending> {
    // Read first: a directory of which the tree is lost is not made.
    const nodes = node.subtree === undefined ? [] : await this.#reader.readTree(node.subtree);
    // One that only leads to what is meant stays as it is, if it is there.
    // Below a new root, only an earlier attempt can have made it.
    const mayStay = meant === 'inside' && this.#options.isNewRoot !== true;
    const stays = mayStay && (await into.look(node.name))?.kind === 'directory';
    const there = stays ? await into.enter(node.name) : undefined;
    // The next attempt would leave it as it is, so it gets its owner and mode at once.
    if (meant === 'inside' && there === undefined)
      await (await into.directory(node)).finish({ ...node, mode: node.mode | 0o700 });
    const directory = there ?? (await into.directory(node));
    if (there === undefined) this.counts.directories++;
    const own = there === undefined ? node : undefined;
    const filled = this.#fillDirectory(directory, own, { nodes, names: path });
    // A few directories are filled beside the walk, so that small ones do not wait for each other;
    // beyond that the walk itself waits, which no other walk can be waiting for.
    if (this.#walks < BACKUP_LIMITS.walksMax) {
      this.#walks++;
      return pending(filled.finally(() => this.#walks--));
    }
    await filled;
    return pending(Promise.resolve());
  }

  async #attempt<T>(path: readonly string[], step: () => Promise<T>): Promise<T | undefined> {
    try {
      return await step();
    } catch (error) {
      this.#leaveOut(path, error);
      return undefined;
    }
  }

  /** Goes on without an entry that has failed, or ends the restore by throwing. */
  #leaveOut(path: readonly string[], error: unknown): void {
    const { onProblem } = this.#options;
    const isFinal = error instanceof HoldfastError && FINAL.has(error.code);
    try {
      if (onProblem === undefined || isFinal || this.#signal.aborted) throw atPath(error, path);
      this.counts.problems++;
      onProblem(path.join('/'), error);
    } catch (reason) {
      this.#failed.abort(reason);
      throw reason;
    }
  }

  /** Size and time say nothing of a file that was linked since: it may be another one of the backup. */
  #trusts(node: TreeNode, { inode, links }: { inode: bigint; links: number }): boolean {
    if (this.#shared.has(inode)) return false;
    if (links <= 1) return true;
    this.#shared.add(inode);
    return links <= node.links;
  }

  async #file(into: SinkDirectory, node: TreeNode): Promise<void> {
    this.#failed.signal.throwIfAborted();
    const compare = this.#options.overwrite === 'always';
    // What is there must stay whole if the file is left out.
    const isAtRisk =
      this.#options.onProblem !== undefined && (await into.look(node.name)) !== undefined;
    const isAside = this.#isSingle && (compare || !isAlike(await into.look(node.name), node));
    const fresh = this.#mayKeep || isAside;
    const partName = fresh || isAtRisk || this.#isSingle ? partNameOf(node) : undefined;
    const file = await into.file(node, {
      compare,
      fresh,
      partName,
      trusts: (there) => this.#trusts(node, there),
    });
    if (file === undefined) {
      this.counts.skippedFiles++;
      this.counts.bytesDone += node.size;
      this.#options.onProgress?.(this.counts);
      return;
    }
    if (this.#options.isDryRun === true) {
      this.counts.files++;
      this.counts.bytesWritten += node.size;
      this.counts.bytesDone += node.size;
      return file.abandon();
    }
    try {
      if (isAtRisk && !file.isNew) await this.#filler.rehearse(file, node);
      await this.#filler.fill(file, node, (bytesDone, bytesWritten) => {
        this.counts.bytesDone += bytesDone;
        this.counts.bytesWritten += bytesWritten;
        this.#options.onProgress?.(this.counts);
      });
    } catch (error) {
      await file.abandon();
      // Half a file under its name would be taken for the whole one.
      const isLeftOut = this.#options.onProblem !== undefined && isDamage(error);
      if (isLeftOut && file.isNew) await into.remove(partName ?? node.name);
      // What cannot be removed now, the next attempt replaces.
      else if (isAside) await into.remove(partNameOf(node)).catch(() => {});
      throw error;
    }
    await file.finish();
    this.counts.files++;
    this.#options.onProgress?.(this.counts);
  }
}

/** The same in each attempt, so that the next one replaces what was left. */
function partNameOf({ name }: TreeNode): string {
  return `.holdfast-part-${storageIdOf(Buffer.from(name, 'latin1'))}`;
}

function isAlike(there: Present | undefined, { size, mtimeNs }: TreeNode): boolean {
  return there?.kind === 'file' && there.size === size && there.mtimeNs === mtimeNs;
}

function isDamage(error: unknown): error is HoldfastError {
  return error instanceof HoldfastError && error.code === 'CORRUPT';
}

/** Damage with the place where it was met; other errors are the sink's, and say theirs. */
function atPath(error: unknown, path: readonly string[]): unknown {
  if (!isDamage(error)) return error;
  if (error.detail?.['path'] !== undefined) return error;
  const text = nameText(path.join('/'));
  return new HoldfastError('CORRUPT', `${JSON.stringify(text)}: ${error.message}`, {
    cause: error,
    detail: { path: text },
  });
}

/** Errors that no other entry will escape. */
const FINAL: ReadonlySet<string> = new Set(['ENOSPC', 'UNREACHABLE', 'SESSION_EXPIRED']);

/**
 * Restores a snapshot. May be run again after a kill: files that are complete (size and time of
 * change) are passed over, of others only blobs that differ are fetched.
 */
export async function restore(
  repository: Repository,
  options: RestoreOptions,
): Promise<RestoreCounts> {
  const task = async (signal: AbortSignal): Promise<RestoreCounts> => {
    const index = await loadIndexToRead(repository, signal);
    const run = new RestoreRun(repository, options, { index, signal });
    await run.root();
    return run.counts;
  };
  if (options.ignoresLocks === true) return task(options.signal ?? new AbortController().signal);
  return withReadLock(repository, options, task);
}
