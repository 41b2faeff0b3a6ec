/** Restores a snapshot, or a path of one, into a sink. */

import {
  type CopyCounts,
  type CopySource,
  noneCopied,
  TreeCopier,
  type TreeCopyOptions,
  type TreeSink,
} from '@holdfast/file-tree';
import { HoldfastError, nameBytes } from '@holdfast/protocol';
import { FileFiller } from './file-filler.ts';
import type { StorageId } from './format/ids.ts';
import type { BackupSnapshot } from './format/snapshot.ts';
import type { TreeNode } from './format/tree.ts';
import { BlobReader } from './repository/blob-reader.ts';
import { loadIndexToRead } from './repository/load-index.ts';
import { withReadLock } from './repository/locks.ts';
import type { Repository } from './repository/repository.ts';
import { meantOf } from './tree/meant.ts';
import type { PathFilter } from './tree/patterns.ts';

/** Counts while a restore runs and when it is done. */
export interface RestoreCounts extends CopyCounts {
  /** Bytes fetched from the store. */
  bytesFetched: number;
}

/** Counts of a restore that has done nothing. */
export function noneRestored(): RestoreCounts {
  return { ...noneCopied(), bytesFetched: 0 };
}

/** What to restore and where. `isExact` is EINVAL for a single file, and together with a filter. */
export interface RestoreOptions extends Omit<TreeCopyOptions, 'isInUse' | 'onProgress'> {
  readonly snapshot: BackupSnapshot;
  readonly sink: TreeSink;
  /**
   * What of the snapshot: `/` (all), a directory whose content becomes the sink's root, or a single
   * file that is put there.
   */
  readonly path?: string;
  /** The name that a single file or link gets, latin1; its own without it. */
  readonly entryName?: string | undefined;
  /** Which entries; paths count from what is restored. */
  readonly filter?: PathFilter;
  /**
   * Nobody has given the sink's root an owner and a mode: it gets those of the directory that is restored,
   * even in part, or that holds the file. Else what was private there could be read by all.
   */
  readonly isNewRoot?: boolean;
  readonly lockWaitMs?: number;
  /** Reads without a lock. A prune that is at work can make it miss data, but never read wrong bytes. */
  readonly ignoresLocks?: boolean;
  /** Told when it goes on without a lock, because the store is full or may not be written to. */
  readonly onUnlocked?: () => void;
  readonly onProgress?: (counts: RestoreCounts) => void;
}

type LockedOptions = RestoreOptions & { readonly signal: AbortSignal };

async function nodesOf(reader: BlobReader, tree: StorageId | undefined) {
  return tree === undefined ? [] : reader.readTree(tree);
}

function sourceOf(reader: BlobReader, { filter, signal }: LockedOptions): CopySource<TreeNode> {
  const filler = new FileFiller(reader, signal);
  return {
    entriesOf: ({ subtree }) => nodesOf(reader, subtree),
    attributesOf: async (node) => node,
    fill: (file, node, onFilled) => filler.fill(file, node, onFilled),
    choose: (node, path) => meantOf(node, path, { filter, reader, signal }),
  };
}

/** The nodes along a path, and the tree of the last. Throws NOT_FOUND. */
async function follow(reader: BlobReader, { snapshot, path = '/' }: RestoreOptions) {
  const way: TreeNode[] = [];
  let tree: StorageId | undefined = snapshot.tree;
  for (const name of nameBytes(path).split('/').filter(Boolean)) {
    const nodes: readonly TreeNode[] = await nodesOf(reader, tree);
    const node = nodes.find((child) => child.name === name);
    if (node === undefined) throw new HoldfastError('NOT_FOUND', `the backup has no ${path}`);
    way.push(node);
    tree = node.subtree;
  }
  return { way, tree };
}

async function restoreWith(reader: BlobReader, options: LockedOptions): Promise<RestoreCounts> {
  const { sink, path, filter, isExact, isNewRoot, entryName, onProgress } = options;
  if (filter !== undefined && isExact === true)
    throw new HoldfastError('EINVAL', 'a filter and an exact restore do not go together');
  const { way, tree } = await follow(reader, options);
  const last = way.at(-1);
  const isFile = last !== undefined && last.kind !== 'directory';
  if (isFile && isExact === true)
    throw new HoldfastError(
      'EINVAL',
      `${path} is a file: everything else in its directory would be removed`,
    );
  const nodes = isFile ? [{ ...last, name: entryName ?? last.name }] : await nodesOf(reader, tree);
  // Of a directory that was there and gets only a part, owner, mode and times stay.
  const stays = (isFile || filter?.isPart === true) && isNewRoot !== true;
  const counted = (counts: CopyCounts) => ({ ...counts, bytesFetched: reader.fetchedBytes });
  const copier = new TreeCopier(sourceOf(reader, options), {
    ...options,
    // A single file may be restored beside programs that use its directory.
    isInUse: isFile,
    onProgress: (counts) => onProgress?.(counted(counts)),
  });
  await copier.copy(await sink.root(), nodes, stays ? undefined : way.at(isFile ? -2 : -1));
  return counted(copier.counts);
}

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
    return restoreWith(new BlobReader(repository, index, signal), { ...options, signal });
  };
  if (options.ignoresLocks === true) return task(options.signal ?? new AbortController().signal);
  return withReadLock(repository, options, task);
}
