/** Counts how much of a long command is done. */
import type { BackupCounts, RestoreCounts } from '@holdfast/backup';

/** What is done so far. Directories count as files, as they do in what a volume uses. */
export interface Done {
  readonly files: number;
  readonly bytes: number;
}

/** What there is to do, where that is known. */
export interface ExpectedWork {
  readonly files?: number;
  readonly bytes?: number;
}

/** A count of inodes without the root. */
export function belowRoot(inodes: number): number {
  return Math.max(0, inodes - 1);
}

/** How far a backup is. */
export function backedUp({
  files,
  directories,
  bytesDone,
}: Pick<BackupCounts, 'files' | 'directories' | 'bytesDone'>): Done {
  return { files: files + belowRoot(directories), bytes: bytesDone };
}

/** The files and directories that a restore or a copy has made. */
export function copied({
  files,
  directories,
  others,
}: Pick<RestoreCounts, 'files' | 'directories' | 'others'>): number {
  return files + directories + others;
}

/** How far a restore is. */
export function restoredSoFar(counts: RestoreCounts): Done {
  return { files: copied(counts) + counts.skippedFiles, bytes: counts.bytesDone };
}
