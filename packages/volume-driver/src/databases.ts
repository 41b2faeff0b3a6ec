/** Finds the files of a database in a volume, and tells the cluster, which then keeps the volume to one host at a time. */
import { dataDirectoriesOf } from '@holdfast/attachment/data-directories';
import type { MountRoot } from '@holdfast/attachment/mount-root';
import type { Database } from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import type { VolumeBackend, VolumeInfo } from './backend.ts';
import type { DriverLog } from './log.ts';

/**
 * Searches volumes for the files of a database. This finds what was imported or copied, and what is at rest. A server that
 * starts is also noticed by the mount of its host, at once.
 */
export class DatabaseSearch {
  readonly #mountRoot: Pick<MountRoot, 'entriesOf'>;
  readonly #backend: Pick<VolumeBackend, 'noteDatabase'>;
  readonly #log: DriverLog;

  constructor(
    mountRoot: Pick<MountRoot, 'entriesOf'>,
    backend: Pick<VolumeBackend, 'noteDatabase'>,
    log: DriverLog,
  ) {
    this.#backend = backend;
    this.#mountRoot = mountRoot;
    this.#log = log;
  }

  /** The database nearest to the volume's root, if any. Gives up when `signal` fires. Throws as MountRoot.entriesOf. */
  async find(volume: string, signal: AbortSignal): Promise<Database | undefined> {
    for await (const { database } of dataDirectoriesOf(this.#mountRoot, volume, signal))
      return database;
    return undefined;
  }

  /** Tells the cluster, and answers the volume as it is then. See VolumeBackend.noteDatabase. */
  async note(before: VolumeInfo, database: Database, signal: AbortSignal): Promise<VolumeInfo> {
    const volume = await this.#backend.noteDatabase(before.name, database, signal);
    const { advice } = volume.status;
    if (advice !== undefined && advice !== before.status['advice'])
      this.#log.warn({ event: 'volume.database', volume: volume.name, message: advice });
    return volume;
  }

  /**
   * Both steps, for a volume that containers of this host use; answers the volume as it is then. Never throws, and takes at
   * most `limitMs`: the next host that mounts the volume searches it anyway.
   */
  async check(volume: VolumeInfo, limitMs: number): Promise<VolumeInfo> {
    if (volume.isAccessUnset !== true) return volume;
    return withDeadline(`searching volume '${volume.name}'`, limitMs, async (signal) => {
      const database = await this.find(volume.name, signal);
      return database === undefined ? volume : this.note(volume, database, signal);
    }).catch(() => volume);
  }
}
