/** Answers the calls of Docker's volume protocol. */
import { HoldfastError, LIMITS } from '@holdfast/protocol';
import type { VolumeInfo } from './backend.ts';
import { VolumeCreation } from './creation.ts';
import { DatabaseGuard } from './database-guard.ts';
import type { DriverParts } from './driver-parts.ts';
import { EngineCall } from './engine-call.ts';
import { Mounting } from './mounting.ts';

/** Milliseconds of a call to remove a volume: a host that had it cached may have died, and its lease has to end first. */
const REMOVE_MS = LIMITS.operationWaitMs;

/** A volume as the engine wants it. */
export interface DockerVolume {
  readonly Name: string;
  /** '' when it is not mounted on this host. */
  readonly Mountpoint: string;
  readonly CreatedAt: string;
  readonly Status: Readonly<Record<string, unknown>>;
}

/**
 * The calls of Docker's volume protocol. Each may come again (the engine repeats a call whose
 * connection broke), and each answers within seconds, with a HoldfastError if need be. Calls for one
 * volume run one after the other; volumes do not wait for each other.
 */
export class VolumeDriver {
  readonly #parts: DriverParts;
  readonly #databases: DatabaseGuard;
  readonly #creation: VolumeCreation;
  readonly #mounting: Mounting;

  constructor(parts: DriverParts) {
    this.#parts = parts;
    this.#databases = new DatabaseGuard(parts);
    this.#creation = new VolumeCreation(parts);
    this.#mounting = new Mounting(parts, this.#databases);
  }

  /** As {@link VolumeCreation.create}. */
  async create(name: string, options: Readonly<Record<string, string>>): Promise<void> {
    await this.#creation.create(name, options);
    this.#parts.projects?.request();
  }

  /** As {@link VolumeCreation.difference}. */
  difference(name: string, options: Readonly<Record<string, string>>): Promise<string | undefined> {
    return this.#creation.difference(name, options);
  }

  /** As {@link Mounting.mount}. */
  mount(name: string, id: string): Promise<string> {
    // At once, because a short-lived container may be gone soon after.
    this.#parts.projects?.request();
    return this.#mounting.mount(name, id);
  }

  /** As {@link Mounting.unmount}. */
  unmount(name: string, id: string): Promise<void> {
    return this.#mounting.unmount(name, id);
  }

  /** As {@link Mounting.path}. */
  path(name: string): string {
    return this.#mounting.path(name);
  }

  /** NOT_FOUND only when the cluster says so, never because it cannot be asked. */
  async get(name: string): Promise<DockerVolume> {
    const { value, isFresh } = await this.#parts.catalogue.get(name);
    if (value === undefined) throw new HoldfastError('NOT_FOUND', `no volume '${name}'`);
    const isUsed = isFresh && this.#parts.attachments.mounts.count(name) > 0;
    const volume = isUsed ? await this.#databases.searchBriefly(value) : value;
    return this.#dockerVolume(volume, isFresh);
  }

  /** The same answers as {@link get} for all volumes of the cluster. */
  async list(): Promise<DockerVolume[]> {
    const { value, isFresh } = await this.#parts.catalogue.list();
    return value.map((volume) => this.#dockerVolume(volume, isFresh));
  }

  /**
   * Removes the volume and its data, which the cluster keeps in its trash for a time; success when there is none.
   * CONFLICT while any host uses it.
   */
  async remove(name: string): Promise<void> {
    const { attachments, catalogue, backend, host, quorum } = this.#parts;
    const { mounts, queue } = attachments;
    const call = new EngineCall(quorum);
    await queue.run(name, async () => {
      const count = mounts.count(name);
      if (count > 0) throw inUse(name, [`${host} (${count} ${count === 1 ? 'mount' : 'mounts'})`]);
      const known = await call.ask(`volume '${name}'`, (signal) => backend.get(name, signal));
      const users = known?.inUseBy ?? [];
      if (users.some((user) => user !== host)) throw inUse(name, users);
      if (users.length > 0) await this.#mounting.detach(name, call); // a detach that failed before
      const removal = call.ask(
        `removing '${name}'`,
        (signal) => backend.remove(name, signal),
        REMOVE_MS,
      );
      const removed = await removal.catch((error: unknown) => {
        const isGone =
          error instanceof HoldfastError && ['ENOENT', 'NOT_FOUND'].includes(error.code);
        if (!isGone) throw error;
      });
      if (removed?.until !== undefined) {
        const restore = `holdfast trash restore ${name}`;
        this.#parts.log.info({ event: 'volume.removed', volume: name, ...removed, restore });
      }
      catalogue.forget(name);
    });
  }

  #dockerVolume(volume: VolumeInfo, isFresh: boolean): DockerVolume {
    const { attachments, host } = this.#parts;
    const { mounts, reconciliation } = attachments;
    // Somebody took this host for dead and released the volume from it.
    const isReleased = isFresh && mounts.count(volume.name) > 0 && !volume.inUseBy.includes(host);
    if (isReleased) reconciliation.request();
    return {
      Name: volume.name,
      Mountpoint: this.path(volume.name),
      CreatedAt: volume.createdAt,
      Status: {
        ...volume.status,
        inUseBy: volume.inUseBy,
        mountsOnThisHost: mounts.count(volume.name),
        cluster: isFresh ? 'reachable' : 'not reachable: as last known',
      },
    };
  }
}

function inUse(name: string, users: readonly string[]): HoldfastError {
  const next = `stop the containers that use it there, and try again; if a host is gone for good, run 'holdfast volume release ${name} --from HOST'`;
  return new HoldfastError(
    'CONFLICT',
    `volume '${name}' is in use on ${users.join(', ')}; ${next}`,
  );
}
