/** Answers the calls of Docker's volume protocol. */
import type { Attachments } from '@holdfast/attachment';
import type { KeyedQueue } from '@holdfast/attachment/keyed-queue';
import type { MountRoot } from '@holdfast/attachment/mount-root';
import {
  type BackupSource,
  codeOf,
  databaseAdvice,
  HoldfastError,
  LIMITS,
  parseBackupSource,
} from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import type { VolumeBackend, VolumeInfo } from './backend.ts';
import type { Catalogue } from './catalogue.ts';
import { DatabaseSearch } from './databases.ts';
import { COMPARE_MS } from './front/create-check.ts';
import type { GivenUpContainers } from './given-up-containers.ts';
import type { LocalVolumes } from './local-volumes.ts';
import type { DriverLog } from './log.ts';
import { ENGINE_USE, type Mounts } from './mounts.ts';
import {
  backupOf,
  checkedVolumeName,
  importOf,
  parseVolumeOptions,
  volumeSource,
} from './options.ts';
import type { Populating } from './populating.ts';
import type { QuorumWatch } from './quorum-watch.ts';

/** Milliseconds for all that a call does: the engine gives up after 60,000, and tries again. */
const CALL_MS = 50_000;
/** Milliseconds for a Mount that waits while an image's files are copied, and of that for the wait. The engine gives it 120,000. */
const LONG_MOUNT_MS = 110_000;
const POPULATE_WAIT_MS = 90_000;
/** Milliseconds of a call for one question to the cluster. */
const CLUSTER_DEADLINE_MS = 10_000;
/** Milliseconds of it to remove a volume: a host that had it cached may have died, and its lease has to end first. */
const REMOVE_MS = LIMITS.operationWaitMs;
/** Milliseconds of it to store what was written. */
const FLUSH_MS = 40_000;
/** Milliseconds of a Mount that are left when it gives up waiting for a volume to be filled, or free. */
const RESERVE_MS = 10_000;
/** Milliseconds between two tries to get it. */
const AGAIN_MS = 500;
/** Milliseconds for containers that use a volume on another host to end, when one host at a time may use it. */
const ENDING_MS = 5_000;
/** Milliseconds after a Mount at which a database is looked for again: a new one has no files at first. */
const SEARCH_AFTER_MS = [5_000, 60_000];
/** Milliseconds that a Get spends on that search. */
const SEARCH_IN_GET_MS = 1_000;

/** Milliseconds that a container waits for the mount, which starts again by itself. */
export const PATIENCE_MS = 20_000;

/** What a call has left of its time. */
class CallTime {
  readonly #endsAtMs: number;

  constructor(limitMs = CALL_MS) {
    this.#endsAtMs = performance.now() + limitMs;
  }

  /** Milliseconds for a step: `limitMs`, or what is left. */
  atMost(limitMs: number): number {
    return Math.max(0, Math.min(limitMs, this.#endsAtMs - performance.now()));
  }

  /** Whether the call has not waited for so long yet. */
  isWithin(ms: number): boolean {
    return this.atMost(CALL_MS) > CALL_MS - ms;
  }
}

/** A volume as the engine wants it. */
export interface DockerVolume {
  readonly Name: string;
  /** '' when it is not mounted on this host. */
  readonly Mountpoint: string;
  readonly CreatedAt: string;
  readonly Status: Readonly<Record<string, unknown>>;
}

/** What {@link VolumeDriver} works with. */
export interface DriverParts {
  readonly backend: VolumeBackend;
  readonly attachments: Attachments;
  readonly catalogue: Catalogue;
  readonly quorum: QuorumWatch;
  readonly mounts: Mounts;
  readonly mountRoot: MountRoot;
  readonly populating: Populating;
  /** Undefined: no engine is known. */
  readonly localVolumes?: LocalVolumes | undefined;
  readonly host: string;
  readonly queue: KeyedQueue;
  readonly log: DriverLog;
  /** PATIENCE_MS, but for tests. */
  readonly patienceMs: number;
  /** Told when the cluster's record of use may be wrong. */
  readonly onUnsettled: () => void;
  /** Starts containers again whose Mount failed; undefined without an engine to talk to. */
  readonly givenUp: GivenUpContainers | undefined;
}

/**
 * The calls of Docker's volume protocol. Each may come again (the engine repeats a call whose
 * connection broke), and each answers within seconds, with a HoldfastError if need be. Calls for one
 * volume run one after the other; volumes do not wait for each other.
 */
export class VolumeDriver {
  readonly #parts: DriverParts;
  readonly #databases: DatabaseSearch;

  constructor(parts: DriverParts) {
    this.#parts = parts;
    this.#databases = new DatabaseSearch(parts.mountRoot, parts.backend, parts.log);
  }

  /**
   * Makes the volume; success when it exists. BAD_REQUEST for a name or option that cannot be,
   * CONFLICT when it exists and the options given here ask for another kind of volume.
   */
  async create(name: string, options: Readonly<Record<string, string>>): Promise<void> {
    checkedVolumeName(name);
    const policy = parseVolumeOptions(options);
    const from = volumeSource(options);
    const backup = backupOf(options);
    const local = importOf(options);
    const time = new CallTime();
    await this.#parts.queue.run(name, async () => {
      try {
        const source = backup === undefined ? undefined : parseBackupSource(backup);
        const filledWith = local === undefined ? source : await this.#localSource(name, local);
        await this.#cluster(time, `creating '${name}'`, (signal) =>
          make(this.#parts.backend, { name, policy, from, filledWith }, signal),
        );
        void this.#tellOfTrash(name); // Docker does not wait for it
        // Asked so that it is known when the cluster goes away; the volume is made, whatever the answer.
        const asked = await this.#parts.catalogue.get(name).catch(() => undefined);
        const made = asked?.value;
        const isWaiting =
          made === undefined ? filledWith !== undefined : made.incomplete?.isClaimed === false;
        if (isWaiting) this.#parts.backend.fill(name);
      } catch (error) {
        const mayExist =
          error instanceof HoldfastError && ['CONFLICT', 'EEXIST'].includes(error.code);
        if (!mayExist || Object.keys(options).length > 0) throw error;
        // Other conflicts are no success: it is being removed, or there are too many.
        const { value, isFresh } = await this.#parts.catalogue.get(name);
        if (value === undefined || !isFresh) throw error;
      }
    });
  }

  /**
   * Why {@link create} would refuse these options for a volume that exists; undefined when it would not, or there is none.
   * Throws outages, and DEADLINE after COMPARE_MS. It does not wait for other calls, so it never comes after a later Remove.
   */
  difference(name: string, options: Readonly<Record<string, string>>): Promise<string | undefined> {
    const { backend, host } = this.#parts;
    return withDeadline(`comparing '${name}'`, COMPARE_MS, async (signal) => {
      const known = await backend.get(name, signal);
      // Creating a volume again changes nothing, unless it could not be filled.
      if (known === undefined || known.incomplete?.hasFailed === true) return undefined;
      try {
        const policy = parseVolumeOptions(options);
        const [from, backup, local] = [volumeSource, backupOf, importOf].map((of) => of(options));
        const source = backup === undefined ? undefined : parseBackupSource(backup);
        const filledWith = local === undefined ? source : localSource(local, host);
        await make(backend, { name, policy, from, filledWith }, signal);
        return undefined;
      } catch (error) {
        if (error instanceof HoldfastError && ['CONFLICT', 'BAD_REQUEST'].includes(error.code))
          return error.message;
        throw error;
      }
    });
  }

  /** A local volume of this host, which can be taken over now, or has been. */
  async #localSource(name: string, volume: string): Promise<BackupSource> {
    const { localVolumes, catalogue, host } = this.#parts;
    if (localVolumes === undefined)
      throw new HoldfastError('BAD_REQUEST', "'import' needs the engine's socket (--engine)");
    const known = await catalogue.get(name).catch(() => undefined);
    if (known?.value === undefined || known.value.incomplete?.hasFailed === true)
      // Its directory may lie on a dead server, and all later calls of this name wait for this one.
      await withDeadline(`local volume '${volume}'`, CALL_MS, () =>
        localVolumes.directoryOf(volume),
      );
    return localSource(volume, host);
  }

  /** NOT_FOUND only when the cluster says so, never because it cannot be asked. */
  async get(name: string): Promise<DockerVolume> {
    const { value, isFresh } = await this.#parts.catalogue.get(name);
    if (value === undefined) throw new HoldfastError('NOT_FOUND', `no volume '${name}'`);
    const isUsed = isFresh && this.#parts.mounts.count(name) > 0;
    const volume = isUsed ? await this.#databases.check(value, SEARCH_IN_GET_MS) : value;
    return this.#dockerVolume(volume, isFresh);
  }

  /** The same answers as {@link get} for all volumes of the cluster. */
  async list(): Promise<DockerVolume[]> {
    const { value, isFresh } = await this.#parts.catalogue.list();
    return value.map((volume) => this.#dockerVolume(volume, isFresh));
  }

  /** Where the volume is on this host; '' when no caller has it mounted. Never asks the cluster. */
  path(name: string): string {
    const { mounts, mountRoot } = this.#parts;
    return mounts.count(name) > 0 ? mountRoot.mountpointOf(name) : '';
  }

  /**
   * Counts a caller and answers where the volume is. For a new caller the mount must answer, and for the first one of this
   * host the cluster too. When it throws, a new caller is not counted; for one that is known, see Mounts.addRefused.
   * It waits while an engine copies the files of an image into the volume: see populating.ts.
   */
  async mount(name: string, id: string): Promise<string> {
    const { mounts, mountRoot, queue, populating } = this.#parts;
    checkedVolumeName(name);
    const [whole, wait] = [new CallTime(LONG_MOUNT_MS), new CallTime(POPULATE_WAIT_MS)];
    const { engineChanges } = mounts;
    // `docker cp` of a running container. After a refusal, Docker 20.10 would send no Unmount when that container stops.
    // So it does not wait for a turn, which may never come.
    const isAgain = mounts.has(name, id) && (await mountRoot.isFuse());
    if (isAgain && mounts.addAgain(name, id)) return this.path(name);
    try {
      for (;;) {
        const time = new CallTime(whole.atMost(CALL_MS));
        const folder = await queue.run(name, () => this.#tryMount(name, id, time, engineChanges));
        if (folder !== undefined) return folder;
        // Outside the queue, because the Unmount that ends the wait may be one of this host.
        await populating.waitUntilFree(
          name,
          () => this.#volume(name, whole),
          () => wait.atMost(CALL_MS) === 0,
        );
      }
    } catch (error) {
      // Also when its turn never came.
      mounts.addRefused(name, id);
      populating.end(name, id);
      if (mounts.count(name) === 0) this.#parts.onUnsettled(); // the attach may have happened all the same
      throw this.#parts.givenUp?.noted(error) ?? error;
    }
  }

  /** Where the volume is; undefined, and the caller is not counted, while another Mount has the claim to populate it. */
  async #tryMount(
    name: string,
    id: string,
    time: CallTime,
    engineChanges: number,
  ): Promise<string | undefined> {
    const { mounts, attachments } = this.#parts;
    const isFirst = mounts.count(name) === 0;
    // Containers from before an upgrade have no record yet, and need no cluster for another one to start.
    const isLost = attachments.uses(name).length > 0 && !attachments.isAttached(name, ENGINE_USE);
    if (isFirst || isLost || (await this.#isReleased(name))) await this.#attach(name, time);
    const admit = async (): Promise<string | undefined> => {
      const folder = await this.#folder(name, time);
      return (await this.#mayStart(name, id, time)) ? folder : undefined;
    };
    const folder = await admit().catch(async (error: unknown) => {
      if (codeOf(error) !== 'EBUSY') throw error;
      // Another host has taken it over, whatever is still counted here. The cluster knows which.
      await this.#attach(name, time);
      return admit();
    });
    if (folder === undefined) return undefined;
    mounts.add(name, id);
    // The engine that asked may have died meanwhile. Then no Unmount comes.
    if (mounts.suspectSince(engineChanges, name, id)) this.#parts.onUnsettled();
    if (isFirst) this.#searchLater(name);
    return folder;
  }

  /** False while another Mount has the claim to populate the volume. Throws when another host has a database there. */
  async #mayStart(name: string, id: string, time: CallTime): Promise<boolean> {
    const { attachments, mounts, mountRoot, quorum, catalogue, populating } = this.#parts;
    if (populating.isHeld(name)) return false;
    const what = `mounting '${name}'`;
    const isUsedHere = mounts.count(name) > 0;
    const entries = await quorum.askForContainer(what, time.atMost(CALL_MS), async () => {
      if (isUsedHere) await attachments.guardServers(name);
      return mountRoot.entriesOf(name, [], 1);
    });
    // A host that uses the volume already goes on starting containers while the registry cannot be asked.
    if (isUsedHere && (await catalogue.get(name).catch(() => undefined))?.isFresh !== true)
      return true;
    if (entries.length === 0)
      return this.#forContainer(time, what, (signal) => populating.claim(name, id, signal));
    // The claim is read after the listing: whoever has made those entries had it before.
    const volume = await this.#volume(name, time);
    if (volume?.populating !== undefined) return false;
    await quorum.askForContainer(what, time.atMost(CALL_MS), () =>
      populating.refusePartialCopy(name),
    );
    if (!isUsedHere && volume?.isAccessUnset === true) await this.#guardDatabase(volume, time);
    return true;
  }

  /** Has a volume with a database get access 'single' before this host's first container uses it. Throws as an attach then. */
  async #guardDatabase(volume: VolumeInfo, time: CallTime): Promise<void> {
    const { name } = volume;
    const what = `searching '${name}' for a database`;
    const database = await this.#parts.quorum.askForContainer(
      what,
      time.atMost(CALL_MS),
      (signal) => this.#databases.find(name, signal),
    );
    if (database === undefined) return;
    // This host steps back first, so that a host whose containers run already is the one that keeps the volume.
    await this.#detach(name, time);
    const noted = await this.#forContainer(time, what, (signal) =>
      this.#databases.note(volume, database, signal),
    );
    if (noted.isAccessUnset === true) {
      const message = `volume '${name}' is in use on ${noted.inUseBy.join(', ')}. ${databaseAdvice(name, database, false)}`;
      throw new HoldfastError('CONFLICT', message);
    }
    await this.#attach(name, time);
  }

  /** What the cluster says of the volume now, for a container that starts. */
  #volume(name: string, time: CallTime): Promise<VolumeInfo | undefined> {
    const { backend } = this.#parts;
    return this.#forContainer(time, `volume '${name}'`, (signal) => backend.get(name, signal));
  }

  /**
   * Whether the cluster says that this host does not use a volume which is counted here. It was released by force then, and
   * the name may be another volume's by now. If the cluster does not answer soon, that is left to the reconciliation.
   */
  async #isReleased(name: string): Promise<boolean> {
    const { catalogue, host, onUnsettled } = this.#parts;
    const known = await catalogue.get(name).catch(() => undefined);
    if (known?.isFresh === true) return known.value?.inUseBy.includes(host) !== true;
    onUnsettled();
    return false;
  }

  /**
   * Takes one Mount of this caller back; success when it has none. What was written is stored first.
   * An error tells that this could not be done; the count is gone.
   */
  async unmount(name: string, id: string): Promise<void> {
    const { mounts, queue, log, onUnsettled, populating } = this.#parts;
    const time = new CallTime();
    const leaveUnsettled = (event: string) => (error: unknown) => {
      log.warn({ event, volume: name, reason: String(error) });
      onUnsettled();
    };
    let hasBegun = false;
    const ended = queue.run(name, async () => {
      hasBegun = true;
      // A container may have written, although its count was lost.
      if (!mounts.has(name, id))
        return this.#flush(name, time).then(onUnsettled, leaveUnsettled('unmount.not-flushed'));
      try {
        await this.#flush(name, time);
        if (await populating.unmounted(name, id)) await this.#flush(name, time);
        if (mounts.count(name) === 1) void this.#search(name); // Docker does not wait for it
      } finally {
        // Not before: when this driver is killed during the flush, the next one gets the same call.
        mounts.release(name, id);
        // After a failure the record of use stays for now: it only keeps others from removing the volume.
        if (mounts.count(name) === 0)
          await this.#detach(name, time).catch(leaveUnsettled('detach.postponed'));
        else if (mounts.suspicions(name).size > 0) onUnsettled();
      }
    });
    await ended.finally(() => {
      populating.end(name, id);
      // Its turn never came, and the engine sends no Unmount a second time.
      if (!hasBegun && mounts.release(name, id)) onUnsettled();
    });
  }

  /** Without a quorum the mount goes on trying, and the engine does not wait for that. */
  async #flush(name: string, time: CallTime): Promise<void> {
    const { mountRoot, quorum } = this.#parts;
    checkedVolumeName(name);
    await quorum.askForContainer(`storing what was written to '${name}'`, CALL_MS, () =>
      mountRoot.flush(name, time.atMost(FLUSH_MS)),
    );
  }

  /** The new volume is empty: whoever looks for the data of an older one finds it in the log. */
  async #tellOfTrash(name: string): Promise<void> {
    const { backend, log } = this.#parts;
    const asked = withDeadline('the trash', CLUSTER_DEADLINE_MS, (signal) =>
      backend.removedAt(name, signal),
    );
    const removedAt = await asked.catch(() => undefined);
    if (removedAt === undefined) return;
    const restore = `holdfast trash restore ${name} --as OTHER-NAME`;
    log.info({ event: 'volume.older-in-trash', volume: name, removedAt, restore });
  }

  /**
   * Removes the volume and its data, which the cluster keeps in its trash for a time; success when there is none.
   * CONFLICT while any host uses it.
   */
  async remove(name: string): Promise<void> {
    const { mounts, catalogue, backend, host, queue, quorum } = this.#parts;
    const time = new CallTime();
    await queue.run(name, async () => {
      const count = mounts.count(name);
      if (count > 0) throw inUse(name, [`${host} (${count} ${count === 1 ? 'mount' : 'mounts'})`]);
      const known = await this.#cluster(time, `volume '${name}'`, (signal) =>
        backend.get(name, signal),
      );
      const users = known?.inUseBy ?? [];
      if (users.some((user) => user !== host)) throw inUse(name, users);
      if (users.length > 0) await this.#detach(name, time); // a detach that failed before
      const removal = quorum.ask(`removing '${name}'`, time.atMost(REMOVE_MS), (signal) =>
        backend.remove(name, signal),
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

  #searchLater(name: string): void {
    const search = (): void => {
      if (this.#parts.mounts.count(name) > 0) void this.#search(name); // never throws
    };
    for (const ms of SEARCH_AFTER_MS) setTimeout(search, ms).unref();
  }

  async #search(name: string): Promise<void> {
    const known = await this.#parts.catalogue.get(name).catch(() => undefined);
    if (known?.value !== undefined) await this.#databases.check(known.value, CLUSTER_DEADLINE_MS);
  }

  /**
   * A volume that is being filled, or in use on another host, is waited for, as long as a call may take. So is a majority
   * that is slow, as it may be just when a host has died and its containers start here.
   */
  async #attach(name: string, time: CallTime): Promise<void> {
    const { attachments, patienceMs } = this.#parts;
    for (;;) {
      try {
        await this.#forContainer(time, `attaching '${name}'`, (signal) =>
          attachments.attach(name, { id: ENGINE_USE }, signal),
        );
        return;
      } catch (error) {
        const { restoring, usedBy, isSilent, isPassing } =
          error instanceof HoldfastError ? error.detail : {};
        if (restoring === true) await this.#lookAtIncomplete(name, time);
        else if (isPassing === true) {
          if (!time.isWithin(patienceMs)) throw error;
        } else if (usedBy !== undefined) {
          // A host that is silent may have died: then its use ends by itself.
          if (time.atMost(CALL_MS) < (isSilent === true ? RESERVE_MS : CALL_MS - ENDING_MS))
            throw error;
        } else if (codeOf(error) !== 'DEADLINE' || time.atMost(CALL_MS) < 2 * RESERVE_MS)
          throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
    }
  }

  /** Where the volume is mounted; waits for a mount that is starting. */
  async #folder(name: string, time: CallTime): Promise<string> {
    const { mountRoot, quorum } = this.#parts;
    for (;;) {
      try {
        return await quorum.askForContainer(`mounting '${name}'`, CALL_MS, () =>
          mountRoot.requireFolder(name),
        );
      } catch (error) {
        const isAbsent = error instanceof HoldfastError && error.code === 'UNREACHABLE';
        if (!isAbsent || !time.isWithin(this.#parts.patienceMs)) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
    }
  }

  /** Has somebody fill it. EBUSY when time is up, CONFLICT when it failed; both tell how far it is. */
  async #lookAtIncomplete(name: string, time: CallTime): Promise<void> {
    const { backend } = this.#parts;
    const { incomplete } = (await this.#volume(name, time)) ?? {};
    if (incomplete === undefined) return;
    if (incomplete.hasFailed)
      throw new HoldfastError(
        'CONFLICT',
        `volume '${name}': ${incomplete.text}; create it again to try once more, or remove it`,
      );
    if (!incomplete.isClaimed) backend.fill(name);
    if (time.atMost(CALL_MS) < RESERVE_MS)
      throw new HoldfastError(
        'EBUSY',
        `volume '${name}' is not complete yet: ${incomplete.text}; ask again later (Swarm does by itself)`,
      );
  }

  #dockerVolume(volume: VolumeInfo, isFresh: boolean): DockerVolume {
    const { mounts, host } = this.#parts;
    // Somebody took this host for dead and released the volume from it.
    const isReleased = isFresh && mounts.count(volume.name) > 0 && !volume.inUseBy.includes(host);
    if (isReleased) this.#parts.onUnsettled();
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

  async #detach(name: string, time: CallTime): Promise<void> {
    await this.#cluster(time, `detaching '${name}'`, (signal) =>
      this.#parts.attachments.detach(name, ENGINE_USE, signal),
    );
  }

  /** Throws NO_QUORUM, with the hosts that are missing, as soon as that is known. */
  #cluster<T>(time: CallTime, what: string, ask: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return this.#parts.quorum.ask(what, time.atMost(CLUSTER_DEADLINE_MS), ask);
  }

  /** The same for a container that starts, which has more patience. */
  #forContainer<T>(
    time: CallTime,
    what: string,
    ask: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    return this.#parts.quorum.askForContainer(what, time.atMost(CLUSTER_DEADLINE_MS), ask);
  }
}

/** A volume as the options of a Create describe it. */
interface WantedVolume {
  readonly name: string;
  readonly policy: ReturnType<typeof parseVolumeOptions>;
  /** The snapshot that it is a clone of. */
  readonly from: string | undefined;
  readonly filledWith: BackupSource | undefined;
}

function make(
  backend: VolumeBackend,
  { name, policy, from, filledWith }: WantedVolume,
  signal: AbortSignal,
): Promise<unknown> {
  if (filledWith !== undefined) return backend.restore(name, filledWith, policy, signal);
  return from === undefined
    ? backend.create(name, policy, signal)
    : backend.clone(name, from, policy, signal);
}

function localSource(volume: string, host: string): BackupSource {
  return { repository: '', volume, backup: '', host };
}

function inUse(name: string, users: readonly string[]): HoldfastError {
  const next = `stop the containers that use it there, and try again; if a host is gone for good, run 'holdfast volume release ${name} --from HOST'`;
  return new HoldfastError(
    'CONFLICT',
    `volume '${name}' is in use on ${users.join(', ')}; ${next}`,
  );
}
