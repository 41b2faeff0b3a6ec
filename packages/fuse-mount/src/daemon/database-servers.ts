/** Notices a database server that starts on this host, with or without Docker, and makes the cluster keep other hosts out. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { ClusterClient } from '@holdfast/client';
import {
  DATABASE_ENTRIES_MAX,
  type Database,
  databaseAdvice,
  databaseAmong,
  isRefusal,
  isServerProcess,
  type NodeReference,
  type VolumeNumber,
} from '@holdfast/protocol';
import { keepTrying } from '@holdfast/runtime';
import { processNameOf } from '../device/caller.ts';

/** The context of requests that the mount makes for itself, not for a program. */
const OWN_REQUEST = { uid: 0, gid: 0, pid: 0, requestId: 0 } as const;

/** A file that database servers make or look up when they start, and the thread that is doing so. */
export interface ServerFile {
  readonly directory: NodeReference;
  readonly name: string;
  readonly pid: number;
}

/**
 * The servers that have started in each volume. Redis keeps no file open, so this is all that keeps its host from leaving a
 * volume with access 'single' when it is used without Docker's driver.
 */
export class RunningServers {
  readonly #threads = new Map<VolumeNumber, Set<number>>();

  #path: string | undefined;

  /** Reads the servers of the last daemon from a file, and keeps them there. Its lines are `VOLUME THREAD`. */
  keepIn(path: string): void {
    this.#path = path;
    const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
    for (const [, number, pid] of text.matchAll(/^(\d+) (\d+)$/gm)) {
      const volume = Number(number) as VolumeNumber;
      this.#threads.set(volume, this.#livingIn(volume).add(Number(pid)));
    }
  }

  /** Records the thread if it is a server's, and returns whether it is. */
  add({ directory, pid }: ServerFile): boolean {
    if (!isServerProcess(processNameOf(pid))) return false;
    if (this.#threads.get(directory.volume)?.has(pid) === true) return true;
    this.#threads.set(directory.volume, this.#livingIn(directory.volume).add(pid));
    this.#save();
    return true;
  }

  runIn(volume: VolumeNumber): boolean {
    return this.#livingIn(volume).size > 0;
  }

  #save(): void {
    if (this.#path === undefined) return;
    const lines = [...this.#threads].flatMap(([volume, pids]) =>
      [...pids].map((pid) => `${volume} ${pid}\n`),
    );
    try {
      writeFileSync(`${this.#path}.new`, lines.join(''));
      renameSync(`${this.#path}.new`, this.#path);
    } catch {
      // A full disk must not fail the server's call. Only a later daemon misses it.
    }
  }

  #livingIn(volume: VolumeNumber): Set<number> {
    const threads = [...(this.#threads.get(volume) ?? [])];
    return new Set(threads.filter((pid) => isServerProcess(processNameOf(pid))));
  }
}

/** Notifies the cluster of the database servers that run on this host. */
export class DatabaseServers {
  readonly #client: ClusterClient;
  readonly #warn: (fields: Readonly<Record<string, unknown>>) => void;
  /** Directories that are being examined, as `volume:inode`. */
  readonly #underWay = new Set<string>();

  constructor(client: ClusterClient, warn: (fields: Readonly<Record<string, unknown>>) => void) {
    this.#client = client;
    this.#warn = warn;
  }

  /**
   * Call for a server's thread. If the directory is a data directory, and nobody has chosen the volume's access, this host gets
   * the volume to itself. The server does not wait for that, and an outage only delays it.
   */
  noticed(file: ServerFile): void {
    const { directory } = file;
    const key = `${directory.volume}:${directory.ino}`;
    if (this.#underWay.has(key)) return;
    this.#underWay.add(key);
    const attempt = (): Promise<void> =>
      this.#examine(file).catch((error: unknown) => {
        // After a refusal there is nothing to do: the directory is gone, or another host has the volume.
        if (!isRefusal(error)) throw error;
      });
    keepTrying(attempt, () => false)
      .catch((error: unknown) => this.#warn({ event: 'database.not-noted', error: String(error) }))
      .finally(() => this.#underWay.delete(key));
  }

  async #examine(file: ServerFile): Promise<void> {
    const { volumes, cluster } = this.#client;
    const volume = await volumes.byNumber(file.directory.volume);
    if (volume.policy.access !== undefined) return;
    const database = await this.#databaseAround(file);
    if (database === undefined) return;
    const noted = await volumes.noteDatabase(volume.name, database, {
      runsOn: cluster.identity.name,
    });
    if (noted.database === undefined) return; // somebody has chosen the access meanwhile
    const message = databaseAdvice(noted.name, noted.database, true);
    this.#warn({ event: 'volume.database', volume: noted.name, message });
  }

  async #databaseAround({ directory, name }: ServerFile): Promise<Database | undefined> {
    const fileSystem = this.#client.fileSystem();
    const page = await fileSystem.readDirectory(directory, 0, DATABASE_ENTRIES_MAX, OWN_REQUEST);
    // A dump among other files may be a backup, but not when a server reaches for it.
    return (
      databaseAmong([name, ...page.entries.map((entry) => entry.name)]) ?? databaseAmong([name])
    );
  }
}
