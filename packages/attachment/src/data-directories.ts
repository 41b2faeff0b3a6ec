/** Searches a volume for the data directories of database servers. */
import type { Dirent } from 'node:fs';
import {
  DATABASE_DEPTH_MAX,
  DATABASE_ENTRIES_MAX,
  type Database,
  databaseAmong,
} from '@holdfast/protocol';
import type { MountRoot } from './mount-root.ts';

/** A directory with more subdirectories is no mere wrapper around a data directory, so the search does not descend there. */
const SUBDIRECTORIES_MAX = 8;
/** Directories that one search lists. */
const DIRECTORIES_MAX = 24;

/** Nearest to the root first; `path` is the names below it. Gives up when `signal` fires. Throws as MountRoot.entriesOf. */
export async function* dataDirectoriesOf(
  root: Pick<MountRoot, 'entriesOf'>,
  volume: string,
  signal: AbortSignal,
): AsyncGenerator<{ readonly path: readonly string[]; readonly database: Database }> {
  const paths: (readonly string[])[] = [[]];
  // The loop also visits the paths that it appends.
  for (const path of paths.values().take(DIRECTORIES_MAX)) {
    signal.throwIfAborted();
    const entries = await root.entriesOf(volume, path, DATABASE_ENTRIES_MAX);
    const database = databaseAmong(entries.map(({ name }) => name));
    if (database !== undefined) yield { path, database };
    else if (path.length < DATABASE_DEPTH_MAX)
      paths.push(...subdirectoriesToSearch(entries).map((name) => [...path, name]));
  }
}

function subdirectoriesToSearch(entries: readonly Dirent[]): string[] {
  const names = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  return names.length <= SUBDIRECTORIES_MAX ? names : [];
}
