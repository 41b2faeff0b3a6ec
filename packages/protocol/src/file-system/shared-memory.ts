/**
 * Shared memory files: SQLite in WAL mode, LMDB and Berkeley DB coordinate their processes through a mapped file. Its pages
 * reach other hosts one by one and in no order, so such a file belongs to one host from its first lock until it is
 * closed there. Meanwhile every other host finds it locked. See https://sqlite.org/wal.html, section 1.
 */
import type { InodeNumber } from '../ids.ts';

/** SQLite's index of the log, and LMDB's lock file in its own directory or beside the data (MDB_NOSUBDIR). */
const NAMES = /-shm$|^lock\.mdb$|\.l?mdb-lock$/;

/** Whether a regular file that gets this name is a shared memory file. It stays one when it is renamed. */
export function isSharedMemoryName(name: string): boolean {
  return NAMES.test(name);
}

/**
 * Whether this is the name of a region of Berkeley DB, a shared memory file from feature level 3 on. Its programs take no lock, so
 * it belongs to a host from its first open for writing.
 */
export function isRegionName(name: string): boolean {
  return /^__db\.\d{3}$/.test(name);
}

/** A shared memory file that a host is using. */
export interface SharedMemoryUse {
  /** Relative to the volume's root, for people. `inode N` when the name was not found. */
  readonly path: string;
  readonly host: string;
}

/**
 * Queries the shared memory files in use in a volume: the first 32, or only `ino`. Does not recall
 * delegations.
 */
export interface SharedMemoryView {
  readonly view: 'shared-memory';
  readonly ino?: InodeNumber;
}

/** Tells people why other hosts are refused, and what they can do. */
export function sharedMemoryText({ path, host }: SharedMemoryUse): string {
  return `${path} is in use on ${host}. SQLite in WAL mode, LMDB and Berkeley DB share memory through this file, so other hosts are refused until it is closed there. Run all programs that use the database on one host, or give SQLite journal_mode=DELETE`;
}
