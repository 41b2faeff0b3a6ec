/** The data directory as a whole: whose it is, of which version, and who uses it now. */

import { existsSync } from 'node:fs';
import { access, constants, readdir, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import {
  isLevelDamage,
  isUnfinishedLevel,
  makeDirectory,
  openDurableLevel,
  readIfPresent,
  writeDurably,
} from '@holdfast/durable';
import { refuseLocked } from '@holdfast/encryption/locked';
import { checkDataVersion, HoldfastError } from '@holdfast/protocol';
import { Level } from 'level';

/**
 * Whether the directory is there and of this or an older format. Throws NEWER_FORMAT, CONFLICT when
 * it holds something else, EACCES when it is locked or cannot be read. Changes nothing.
 */
export async function inspectDirectory(path: string): Promise<'absent' | 'empty' | 'ours'> {
  refuseLocked(path);
  const names = await namesIn(path);
  if (names === undefined) return 'absent';
  const version = await readIfPresent(join(path, DATA_NAMES.version));
  if (version === undefined) {
    // A file system's own directory does not make a fresh disk foreign.
    const foreign = names.filter((name) => name !== 'lost+found' && !isOfClaim(name));
    if (foreign.length === 0) return 'empty';
    throw new HoldfastError(
      'CONFLICT',
      `${path} holds files that are not Holdfast's (such as '${foreign[0]}'); name an empty directory with --data`,
    );
  }
  checkDataVersion(path, version);
  return 'ours';
}

/** What is there before VERSION is: the lock, and what a kill has left of either. */
function isOfClaim(name: string): boolean {
  if (/^VERSION\.[0-9a-f]{8}\.tmp$/.test(name)) return true;
  return name === DATA_NAMES.lock || isUnfinishedLevel(name, DATA_NAMES.lock);
}

async function namesIn(path: string): Promise<string[] | undefined> {
  try {
    if (!(await stat(path)).isDirectory()) {
      throw new HoldfastError('BAD_CONFIG', `${path} is not a directory; name one with --data`);
    }
    return await readdir(path);
  } catch (cause) {
    if (cause instanceof HoldfastError) throw cause;
    const code = (cause as NodeJS.ErrnoException).code;
    if (code === 'ENOENT') return undefined;
    throw new HoldfastError(
      'EACCES',
      `cannot read ${path} (${code}); ${code === 'EIO' ? 'check its disk' : 'run as root'} or name another with --data`,
      { cause },
    );
  }
}

/** Makes the directory when it is absent. Throws EACCES, ENOSPC. */
export async function ensureDirectory(path: string): Promise<void> {
  await writing(path, async () => {
    if (!existsSync(path)) await makeDirectory(path, 0o700);
  });
}

/** Marks a directory that the caller has locked as ours, at feature level 1 until it has a map. Throws EACCES, ENOSPC. */
export async function markDirectory(path: string): Promise<void> {
  await writing(path, async () => {
    const version = join(path, DATA_NAMES.version);
    if (!existsSync(version)) await writeDurably(version, '1\n');
  });
}

async function writing(path: string, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'unknown';
    throw new HoldfastError(
      code === 'ENOSPC' ? 'ENOSPC' : 'EACCES',
      `cannot write ${path} (${code}); free some space, run as root, or name another with --data`,
      { cause },
    );
  }
}

/** A data directory that nobody else uses until it is released; the kernel releases it when the process dies. */
export interface DirectoryLock {
  release(): Promise<void>;
}

/**
 * Takes the directory for this process. Throws DIRECTORY_IN_USE. The lock is that of an otherwise
 * empty LevelDB: Node has no call for fcntl(2) locks, and files with process numbers in them lie
 * after a crash and between containers.
 */
export async function lockDirectory(path: string): Promise<DirectoryLock> {
  const lock = join(path, DATA_NAMES.lock);
  try {
    const database = await openLock(lock);
    return { release: () => database.close() };
  } catch (cause) {
    const reason = ((cause as Error).cause ?? cause) as { code?: string };
    if (reason.code === 'LEVEL_LOCKED') {
      throw new HoldfastError(
        'DIRECTORY_IN_USE',
        `another process uses ${path}; stop it ('holdfast status' tells whether a peer runs) or name another with --data`,
        { cause },
      );
    }
    throw await lockFailure(path, reason.code ?? 'unknown', cause);
  }
}

/** Makes a damaged one anew: nothing is in it. */
async function openLock(path: string): Promise<Level> {
  try {
    return await openDurableLevel(path);
  } catch (cause) {
    if (!isLevelDamage(cause)) throw cause;
    // The file that is locked stays: another process may have it by now.
    for (const name of await readdir(path))
      if (name !== 'LOCK') await rm(join(path, name), { recursive: true });
    const database = new Level(path);
    await database.open();
    return database;
  }
}

/** LevelDB tells of a failure of the disk in words only: what is the matter is looked for. */
async function lockFailure(path: string, code: string, cause: unknown): Promise<HoldfastError> {
  const refused = await access(path, constants.W_OK).then(
    () => undefined,
    (error: NodeJS.ErrnoException) => error.code,
  );
  if (refused === 'EROFS') {
    const text = `${path} is mounted read-only; make it writable, or name another with --data`;
    return new HoldfastError('EROFS', text, { cause });
  }
  const space = await statfs(path).catch(() => undefined);
  if (refused === undefined && space !== undefined && space.blocks > 0 && space.bavail === 0) {
    const text = `no space on the disk of ${path}; free some, or name another with --data`;
    return new HoldfastError('ENOSPC', text, { cause });
  }
  if (refused === undefined && space !== undefined && space.files > 0 && space.ffree === 0) {
    const text = `no free inodes on the disk of ${path}; remove other files there, or name another with --data`;
    return new HoldfastError('ENOSPC', text, { cause });
  }
  const text = `cannot lock ${path} (${refused ?? code}); run as root or name another with --data`;
  return new HoldfastError('EACCES', text, { cause });
}
