/**
 * Makes sure that the parent of a backup still has everything: its unchanged directories are taken over unread. Packs that
 * vanished together with their index leave no trace, nor do those that a repair took out. So each backup names the index files
 * that it relied on. While these are there, and none of their packs is lost, its trees need not be read.
 */
import { codeOf } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/runtime';
import type { StorageId } from '../format/ids.ts';
import type { BackupSnapshot, SnapshotFacts } from '../format/snapshot.ts';
import { BACKUP_LIMITS } from '../limits.ts';
import type { BlobIndex } from './blob-index.ts';
import { BlobReader } from './blob-reader.ts';
import type { ReportDamage } from './known-blobs.ts';
import type { Repository } from './repository.ts';

/** Index files that a snapshot names at most: every backup reads all snapshots. A prune merges index files. */
const NAMED_MAX = 1_024;
/** Digits of an id that name one. */
const DIGITS = 10;

const namesOf = ({ files }: BlobIndex): string[] => Array.from(files, (id) => id.slice(0, DIGITS));

/** What a new snapshot notes for {@link isWholeParent}. */
export function indexesReliedOn(index: BlobIndex): Pick<SnapshotFacts, 'indexes'> {
  return index.files.size > NAMED_MAX ? {} : { indexes: namesOf(index).join(' ') };
}

/** What a backup builds on. */
export interface Base {
  readonly index: BlobIndex;
  readonly parent: BackupSnapshot | undefined;
}

/** Runs `write` with the parent, and without it when that turns out to lack something, before or meanwhile. */
export async function onWholeParent<T>(
  repository: Repository,
  options: Base & { readonly signal: AbortSignal; readonly onDamage: ReportDamage | undefined },
  write: (base: Base) => Promise<T>,
): Promise<T> {
  const { index, parent, signal, onDamage } = options;
  if (parent === undefined) return write({ index, parent });
  const listed = new Set(index.packs());
  if (await isWholeParent(repository, index, parent, signal)) {
    try {
      return await write({ index, parent });
    } catch (error) {
      if (codeOf(error) !== 'CORRUPT') throw error;
      if (await isWholeParent(repository, index, { tree: parent.tree }, signal)) throw error;
    }
  }
  onDamage?.(`backup ${parent.id.slice(0, 8)} has lost a part`);
  // Packs of an attempt that was given up may be in no index file.
  const unsure = new Set(index.packs().filter((pack) => !listed.has(pack)));
  // An unchanged directory gets the same tree again, which must not count as stored: it may be the unreadable one.
  for (const { type, pack } of index.entries()) if (type === 'tree') unsure.add(pack);
  return write({ index: index.without(unsure), parent: undefined });
}

/** Whether an index without lost packs has all that a snapshot refers to. Throws outages. */
export async function isWholeParent(
  repository: Repository,
  index: BlobIndex,
  { tree, indexes }: Pick<SnapshotFacts, 'tree' | 'indexes'>,
  signal: AbortSignal,
): Promise<boolean> {
  const present = new Set(namesOf(index));
  if (indexes?.split(' ').every((name) => present.has(name)) === true) return true;
  const reader = new BlobReader(repository, index, signal);
  let isWhole = true;
  const treesBelow = async (id: StorageId): Promise<StorageId[]> => {
    const nodes = await reader.readTree(id).catch((error: unknown) => {
      if (codeOf(error) !== 'CORRUPT') throw error;
      isWhole = false;
      return [];
    });
    isWhole &&= nodes.every(({ content }) => content.every((blob) => index.has(blob, 'data')));
    return nodes.flatMap(({ subtree }) => subtree ?? []);
  };
  for (let level = [tree]; isWhole && level.length > 0;)
    level = [...new Set((await mapInParallel(level, BACKUP_LIMITS.loadsMax, treesBelow)).flat())];
  return isWhole;
}
