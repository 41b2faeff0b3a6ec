/** Fences the volumes whose session has ended, and tells operators of their stale files. */
import type { ClusterClient } from '@holdfast/client';
import type { VolumeNumber } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import type { KnownImages } from '../block-volumes/known-images.ts';
import type { VolumeFences } from '../fencing/fences.ts';
import { noteStaleFiles, staleFilesText } from '../fencing/stale-files.ts';
import type { MountServer } from '../server/mount-server.ts';
import { log } from './log.ts';
import type { DaemonOptions } from './options.ts';

/** Milliseconds in which changes of the stale files are coalesced. */
const STALE_PAUSE_MS = 100;

/**
 * When a session ends: fences its volumes that had files open or unsent changes, and those for one host at a time.
 * A block volume is also fenced when its image becomes stale in any other way, since the kernel's cache of it is then wrong.
 */
export function fenceLostVolumes(
  fences: VolumeFences,
  server: MountServer,
  client: ClusterClient,
  images: KnownImages,
): void {
  // The server registered its listener earlier, so it has already marked the files as stale.
  client.fileSystem().onInvalidate(async (what) => {
    if (what.what !== 'handles') return;
    if (what.why !== 'session-ended' && images.nameOfOpen(what.volume) === undefined) return;
    const isSingle = client.volumes.knownByNumber(what.volume)?.policy.access === 'single';
    const isInUse = server.staleFiles.has(what.volume) || client.hasUnsent(what.volume);
    try {
      if (isSingle || isInUse) fences.raise(what.volume);
    } catch (error) {
      // /run is full. Open files are stale all the same, and the next daemon would fare no better.
      log.error({ event: 'fence.failed', volume: what.volume, error });
    }
  });
}

/** Reports to operators the volumes in which programs have stale files open. */
export class StaleVolumes {
  readonly #staleFiles: () => ReadonlyMap<VolumeNumber, number>;
  readonly #client: ClusterClient;
  readonly #options: DaemonOptions;
  readonly #log: Log;
  #told: ReadonlyMap<VolumeNumber, number> = new Map();
  #isDue = false;

  constructor(
    staleFiles: () => ReadonlyMap<VolumeNumber, number>,
    client: ClusterClient,
    options: DaemonOptions,
    logger: Log,
  ) {
    this.#log = logger;
    this.#staleFiles = staleFiles;
    this.#client = client;
    this.#options = options;
  }

  /** Schedules a report. A program that exits closes all its files at once, which should give only one. */
  changed(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    setTimeout(() => {
      this.#isDue = false;
      this.#tell();
    }, STALE_PAUSE_MS).unref();
  }

  #tell(): void {
    const { stateDirectory, dataDirectory } = this.#options;
    const staleFiles = this.#staleFiles();
    for (const [volume, files] of staleFiles) {
      if (files <= (this.#told.get(volume) ?? 0)) continue;
      const name = this.#client.volumes.knownByNumber(volume)?.name ?? volume;
      this.#log.error({
        event: 'volume.stale',
        volume: name,
        files,
        message: staleFilesText(files),
      });
    }
    this.#told = staleFiles;
    try {
      noteStaleFiles(stateDirectory, dataDirectory, staleFiles);
    } catch (error) {
      // The file only informs operators, so this is no reason to exit.
      log.warn({ event: 'volume.stale-not-noted', error });
    }
  }
}
