/** One data directory of a stopped peer. Nothing in it is ever opened for writing. */

import { constants, existsSync } from 'node:fs';
import { copyFile, type FileHandle, mkdtemp, open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import {
  markerPath,
  readDiskList,
  type StoppedDisk,
  StoppedStore,
  type StoppedStoreOptions,
  segmentsPath,
} from '@holdfast/chunk-store';
import { readStoppedLog, type StoppedLog } from '@holdfast/consensus';
import { DATA_NAMES, lockPath } from '@holdfast/data-directory/names';
import { ignoreMissing, readIfPresent } from '@holdfast/durable';
import { unlockDirectory } from '@holdfast/encryption';
import { tryReadLock } from '@holdfast/linux/locks';
import {
  type ClusterMap,
  checkDataVersion,
  codeOf,
  HoldfastError,
  isWithheld,
  type PeerNumber,
} from '@holdfast/protocol';
import { readMap } from '@holdfast/shard/system/map-cache';
import { readPeerNumber } from '../membership/identity.ts';

/** The databases that may have the state of volume shards, best first. */
export const STATE_NAMES = ['volumes', 'volumes.copy', 'volumes.damaged'] as const;

/** A stopped peer's directory. Its peer cannot start until this is closed. */
export class StoppedDirectory {
  readonly path: string;
  readonly log: StoppedLog;
  /** Undefined if its file is missing or damaged. */
  readonly map: ClusterMap | undefined;
  /** Likewise. */
  readonly peer: PeerNumber | undefined;
  /** Where its other disks were mounted. None if their list is damaged. */
  readonly addedDisks: readonly string[];
  readonly #lock: FileHandle | undefined;
  #chunks: Promise<StoppedStore> | undefined;

  private constructor(
    path: string,
    parts: Pick<StoppedDirectory, 'log' | 'map' | 'peer' | 'addedDisks'> & {
      readonly lock: FileHandle | undefined;
    },
  ) {
    this.path = path;
    this.log = parts.log;
    this.map = parts.map;
    this.peer = parts.peer;
    this.addedDisks = parts.addedDisks;
    this.#lock = parts.lock;
  }

  /** Throws NOT_FOUND or BAD_REQUEST for what is no data directory, DIRECTORY_IN_USE, NEWER_FORMAT, EACCES (locked). */
  static async open(path: string): Promise<StoppedDirectory> {
    await unlockDirectory(path);
    await checkDirectory(path);
    const lock = await open(lockPath(path), 'r').catch(ignoreMissing);
    try {
      if (lock !== undefined && !tryReadLock(lock)) {
        throw new HoldfastError(
          'DIRECTORY_IN_USE',
          `a peer is running in ${path}; stop it first, or leave out --offline to export from the running cluster`,
        );
      }
      const map = await readMap(path).catch(() => undefined);
      const peer = await readPeerNumber(path);
      const list = await readDiskList(path).catch(() => undefined);
      const addedDisks = list?.added.map((disk) => disk.path) ?? [];
      for (const disk of addedDisks) await unlockDirectory(segmentsPath(disk));
      return new StoppedDirectory(path, { lock, map, peer, addedDisks, log: await readLog(path) });
    } catch (error) {
      await lock?.close();
      throw error;
    }
  }

  /** The chunks of all its disks, which are searched at the first call. */
  chunks(options: StoppedStoreOptions): Promise<StoppedStore> {
    const disks = [
      { directory: segmentsPath(this.path), witness: join(this.path, DATA_NAMES.version) },
      ...this.addedDisks.map(stoppedDisk),
    ];
    this.#chunks ??= StoppedStore.open(disks, options);
    return this.#chunks;
  }

  /**
   * Copies a database to a new directory below `scratch`, because LevelDB writes when it is opened.
   * Undefined if there is none, or it cannot be read. Throws ENOSPC.
   */
  async copyOfState(
    name: (typeof STATE_NAMES)[number],
    scratch: string,
  ): Promise<string | undefined> {
    const from = join(this.path, DATA_NAMES.state, name);
    if (!existsSync(join(from, 'CURRENT'))) return undefined;
    const path = await mkdtemp(join(scratch, 'state-'));
    try {
      for (const file of await readdir(from))
        await copyFile(join(from, file), join(path, file), constants.COPYFILE_FICLONE);
      return path;
    } catch (cause) {
      if (isWithheld(cause)) throw cause;
      if ((cause as NodeJS.ErrnoException).code !== 'ENOSPC') return undefined;
      const message = `there is no space for a copy of ${from} in ${scratch}; name another place with TMPDIR`;
      throw new HoldfastError('ENOSPC', message, { cause });
    }
  }

  async close(): Promise<void> {
    this.log.close();
    await this.#lock?.close();
  }
}

/** Where the chunks of an added disk lie. */
export function stoppedDisk(path: string): StoppedDisk {
  return { directory: segmentsPath(path), witness: markerPath(path) };
}

/** Whether an added disk of any peer is mounted at a path. */
export function isAddedDisk(path: string): boolean {
  return existsSync(markerPath(path));
}

async function checkDirectory(path: string): Promise<void> {
  const found = await stat(path).catch(ignoreMissing);
  if (found === undefined) throw new HoldfastError('NOT_FOUND', `there is no directory ${path}`);
  const names: readonly string[] = found.isDirectory() ? await readdir(path) : [];
  if (![DATA_NAMES.log, DATA_NAMES.state, DATA_NAMES.chunks].some((one) => names.includes(one))) {
    throw new HoldfastError(
      'BAD_REQUEST',
      `${path} is not the data directory of a peer, such as /var/lib/holdfast: it has none of raft, state and chunks`,
    );
  }
  const version = await readIfPresent(join(path, DATA_NAMES.version)).catch(() => undefined);
  try {
    if (version !== undefined) checkDataVersion(path, version);
  } catch (error) {
    // The log and the state have versions of their own, so one damaged file stops nothing.
    if (codeOf(error) !== 'CORRUPT') throw error;
  }
}

/** A peer that was a shard's only member has a second log. */
async function readLog(path: string): Promise<StoppedLog> {
  const directory = join(path, DATA_NAMES.log, 'wal');
  const first = await readStoppedLog(directory);
  if (first.damage === undefined || !existsSync(`${directory}.copy`)) return first;
  const second = await readStoppedLog(`${directory}.copy`);
  const isBetter = second.damage === undefined;
  (isBetter ? first : second).close();
  return isBetter ? second : first;
}
