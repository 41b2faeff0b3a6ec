/** Decides when volumes are searched for a database, so that no second host starts a container on its files. */
import { databaseAdvice, HoldfastError } from '@holdfast/protocol';
import type { VolumeInfo } from './backend.ts';
import { DatabaseSearch } from './databases.ts';
import type { DriverParts } from './driver-parts.ts';
import { CALL_MS, CLUSTER_DEADLINE_MS, type EngineCall } from './engine-call.ts';

/** Milliseconds after a Mount at which a database is looked for again: a new one has no files at first. */
const SEARCH_AFTER_MS = [5_000, 60_000];
/** Milliseconds that a Get spends on that search. */
const SEARCH_IN_GET_MS = 1_000;

type GuardParts = Pick<DriverParts, 'attachments' | 'backend' | 'catalogue' | 'mountRoot' | 'log'>;

/** Gives access 'single' to the volumes of this host's containers that have a database. */
export class DatabaseGuard {
  readonly #parts: GuardParts;
  readonly #search: DatabaseSearch;

  constructor(parts: GuardParts) {
    this.#parts = parts;
    this.#search = new DatabaseSearch(parts.mountRoot, parts.backend, parts.log);
  }

  /**
   * For a volume whose access is unset, before this host's first container uses it. `detach` is called if it has a database.
   * True: it must be attached again. CONFLICT when other hosts use it, and outages.
   */
  async beforeFirstMount(
    volume: VolumeInfo,
    call: EngineCall,
    detach: () => Promise<void>,
  ): Promise<boolean> {
    const { name } = volume;
    const what = `searching '${name}' for a database`;
    const database = await call.askForContainer(
      what,
      (signal) => this.#search.find(name, signal),
      CALL_MS,
    );
    if (database === undefined) return false;
    // This host steps back first, so that a host whose containers run already is the one that keeps the volume.
    await detach();
    const noted = await call.askForContainer(what, (signal) =>
      this.#search.note(volume, database, signal),
    );
    if (noted.isAccessUnset !== true) return true;
    const message = `volume '${name}' is in use on ${noted.inUseBy.join(', ')}. ${databaseAdvice(name, database, false)}`;
    throw new HoldfastError('CONFLICT', message);
  }

  /** Searches the volume later, if it is still mounted then. */
  afterFirstMount(name: string): void {
    const search = (): void => {
      if (this.#parts.attachments.mounts.count(name) > 0) void this.search(name); // never throws
    };
    for (const ms of SEARCH_AFTER_MS) setTimeout(search, ms).unref();
  }

  /** Searches a volume that is mounted here. Never throws. */
  async search(name: string): Promise<void> {
    const known = await this.#parts.catalogue.get(name).catch(() => undefined);
    if (known?.value !== undefined) await this.#search.check(known.value, CLUSTER_DEADLINE_MS);
  }

  /** The same for a Get, briefly. Resolves to the volume as it is then. */
  searchBriefly(volume: VolumeInfo): Promise<VolumeInfo> {
    return this.#search.check(volume, SEARCH_IN_GET_MS);
  }
}
