/** The volumes that a host has attached, for all who use them there. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { VolumeFences } from '@holdfast/fuse-mount/fences';
import { type Log, Workers } from '@holdfast/runtime';
import type { UsesInCluster } from './cluster-uses.ts';
import { type AttachingHost, HostVolume, type WantedUse } from './host-volume.ts';
import { ImageUpkeep, type MountedImage } from './image/upkeep.ts';
import { KeyedQueue } from './keyed-queue.ts';
import { ENGINE_USE, type MountCounts, type MountCountsView } from './mount-counts.ts';
import { MountRoot } from './mount-root.ts';
import { mountAt, mountTable } from './mount-table.ts';
import { type CountedEngine, Reconciliation } from './reconcile.ts';
import { ServerGuard, type ServerRefusal } from './servers/server-guard.ts';
import { type LocalUse, UseRecords } from './use-records.ts';
import { AttachmentWatch, type OwnContainers } from './watch.ts';

/** What {@link Attachments} works with. */
export interface AttachmentsOptions {
  readonly cluster: UsesInCluster;
  /** This host's name in the cluster. */
  readonly host: string;
  /** Whose uses this object makes and ends, such as 'docker'. One process at a time watches for each user. */
  readonly user: string;
  /** Where containers get the cluster's volumes from. */
  readonly mountRoot: string;
  /** For records and mounted images: the same for all users of the host, closed to all but root, and shared with the host's mounts. */
  readonly directory: string;
  /** Only for Docker, whose containers are one use with a count. Nobody else changes the counts from then on. */
  readonly engine?: CountedEngine;
  readonly log: Log;
  /** Those of the process, if it has others. */
  readonly workers?: Workers;
}

/**
 * Owns who uses which volume on this host: the uses of all users, the counts of Docker's containers, and what the cluster is told
 * of them. It attaches a volume for its first use, and detaches it after the last. Every call may be repeated, also after its
 * process was killed, and by other processes at the same time.
 */
export class Attachments {
  readonly mountRoot: MountRoot;
  /** Docker's calls run in it, by volume, so that no reconciliation comes between their steps. */
  readonly queue = new KeyedQueue();
  readonly reconciliation: Reconciliation;
  readonly workers: Workers;
  readonly #options: AttachmentsOptions;
  readonly #host: AttachingHost;
  /** While this object watches. */
  #guard: ServerGuard | undefined;

  constructor(options: AttachmentsOptions) {
    this.#options = options;
    this.workers = options.workers ?? new Workers(options.log);
    this.mountRoot = new MountRoot(options.mountRoot, join(options.directory, 'images'));
    this.#host = {
      ...options,
      mountRoot: this.mountRoot,
      records: new UseRecords(options.directory),
      fences: new VolumeFences(options.mountRoot),
      guardServers: (name) => this.guardServers(name),
    };
    this.reconciliation = new Reconciliation(this.#host, this.queue, options.engine, this.workers);
  }

  /** The uses of all users of this host, of one volume or of all. */
  uses(name?: string): (LocalUse & { readonly volume: string })[] {
    const { records } = this.#host;
    return (name === undefined ? records.names() : [name]).flatMap((volume) =>
      (records.read(volume)?.uses ?? []).map((use) => ({ ...use, volume })),
    );
  }

  /** Whether any user of this host has a volume. It reads no record. */
  hasUses(): boolean {
    return this.#host.records.names().length > 0;
  }

  /** Where the files of an attached volume are. */
  folderOf(name: string): string {
    return this.mountRoot.mountpointOf(name);
  }

  /** The block volumes that are mounted on this host and in order. `directory` is the root of ext4, `device` major:minor. */
  images(): MountedImage[] {
    const names = this.#host.records.names();
    const table = names.length > 0 ? mountTable() : [];
    return names.flatMap((name) => {
      const volume = this.#volume(name);
      const { record, imageDirectory: directory } = volume;
      const device = mountAt(directory, table)?.device;
      if (record?.volume === undefined || device === undefined || volume.isLost(table)) return [];
      return [{ volume: name, number: record.volume.number, directory, device }];
    });
  }

  /** Runs `work` while nobody on this host attaches or detaches the volume. `signal` ends only the wait, with EINTR. */
  locked<T>(name: string, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.#volume(name).locked(work, signal);
  }

  /** Whether this user has the use, and can use the volume without attaching it again. */
  isAttached(name: string, id: string): boolean {
    return this.#volume(name).isAttached(id);
  }

  /**
   * Adds a use, mounts the volume at its target if it has one, and resolves to the folder with the files. Throws as
   * `UsesInCluster.attach` and `mountImage`; CONFLICT beside an exclusive use; UNREACHABLE, with `isPassing` in its detail, while
   * the mount is down or the volume is fenced.
   */
  attach(name: string, wanted: WantedUse, signal?: AbortSignal): Promise<string> {
    return this.locked(name, () => this.#volume(name).attach(wanted, signal), signal);
  }

  /**
   * Ends a use; success when there is none. Its target is unmounted, and what was written there is stored. After the last use the
   * volume is given back. If that throws, as in an outage, the use has ended all the same, and the watch goes on trying.
   */
  detach(name: string, id: string, signal?: AbortSignal): Promise<void> {
    return this.locked(name, () => this.#volume(name).detach(id, signal), signal);
  }

  /** Runs work with the folder of a volume. If this process dies meanwhile, a driver's watch ends the use. Throws as {@link attach}. */
  async whileAttached<T>(name: string, work: (folder: string) => Promise<T>): Promise<T> {
    const id = randomUUID();
    using _hold = this.#host.records.hold(id);
    const folder = await this.attach(name, { id, isHeld: true });
    const result = await work(folder).catch(async (error: unknown) => {
      await this.detach(name, id).catch(() => {});
      throw error;
    });
    await this.detach(name, id);
    return result;
  }

  /**
   * Makes sure that no second database server can start on the files of a first. `attach` does that beside another use; a user
   * that has one use for many containers calls it before each further one. Throws as `ServerGuard.prepare`.
   */
  async guardServers(name: string): Promise<void> {
    await this.#guard?.prepare(name);
  }

  /** The counts of Docker's Mounts. This and the methods that change them throw without the option `engine`. */
  get mounts(): MountCountsView {
    return this.#counts;
  }

  /**
   * Counts a Mount of a volume that is attached for ENGINE_USE. `engineChanges` is that of {@link mounts} when the call came.
   * Throws as `MountCounts.add`.
   */
  addMount(name: string, id: string, engineChanges: number): void {
    this.#counts.add(name, id);
    // The engine that asked may have died meanwhile. Then no Unmount comes.
    if (this.#counts.suspectSince(engineChanges, name, id)) this.reconciliation.request();
  }

  /** As `MountCounts.addAgain`. It needs neither the queue nor the lock. */
  addMountAgain(name: string, id: string): boolean {
    return this.#counts.addAgain(name, id);
  }

  /** Notes that a Mount has failed: see `MountCounts.addRefused`. */
  refuseMount(name: string, id: string): void {
    this.#counts.addRefused(name, id);
    // The volume may have been attached all the same.
    if (this.#counts.count(name) === 0) this.reconciliation.request();
  }

  /**
   * Takes a Mount back, and detaches the volume after the last one. Call it within the queue. `limit` gives the detach its
   * deadline. Never throws: the reconciliation repeats a detach that has failed.
   */
  async endMount(
    name: string,
    id: string,
    limit: (detach: (signal: AbortSignal) => Promise<void>) => Promise<void>,
  ): Promise<void> {
    this.#counts.release(name, id);
    if (this.#counts.count(name) > 0) {
      if (this.#counts.suspicions(name).size > 0) this.reconciliation.request();
      return;
    }
    await limit((signal) => this.detach(name, ENGINE_USE, signal)).catch((error: unknown) => {
      this.#host.log.warn({ event: 'detach.postponed', volume: name, reason: String(error) });
      this.reconciliation.request();
    });
  }

  /** Takes a Mount back from outside the queue, and leaves the detach to the reconciliation. */
  dropMount(name: string, id: string): void {
    if (this.#counts.release(name, id)) this.reconciliation.request();
  }

  /** As `MountCounts.engineChanged`. */
  engineChanged(): void {
    this.#counts.engineChanged();
    this.reconciliation.request();
  }

  /** As `MountCounts.engineGone`. */
  engineGone(): void {
    this.#counts.engineGone();
  }

  /** See {@link ServerGuard.refusals}. None unless it watches. */
  refusedServers(): ServerRefusal[] {
    return this.#guard?.refusals() ?? [];
  }

  /**
   * Until it is closed: reconciles, ends this user's programs where the host has lost a volume, lifts fences, mounts targets
   * again, and gives back volumes that nobody uses. It also freezes, grows and trims block volumes, and keeps database servers
   * apart. `containers` is for a user whose uses have no targets.
   */
  watch(containers?: OwnContainers): { close(): Promise<void> } {
    const { directory, user, log, cluster, engine } = this.#options;
    const [{ records }, { workers }] = [this.#host, this];
    for (const name of records.names()) void this.#volume(name).thaw(); // never throws
    const watch = new AttachmentWatch(this.#host, workers, containers, engine?.mounts);
    const upkeep = new ImageUpkeep({
      ...this.#options,
      workers,
      uses: records.activity,
      hasImages: () => records.names().some((name) => records.read(name)?.volume?.isBlock === true),
      poll: (report, signal) => cluster.pollImages(report, signal),
      images: () => this.images(),
      locked: (name, work) => this.locked(name, work),
    });
    const note = join(directory, 'gates', user);
    this.#guard = new ServerGuard({
      root: this.mountRoot,
      note,
      log,
      workers,
      images: () => this.images(),
    });
    this.reconciliation.request();
    const parts = [upkeep, watch, this.#guard, this.reconciliation];
    return {
      close: async () => {
        await Promise.all(parts.map((part) => part.close()));
      },
    };
  }

  #volume(name: string): HostVolume {
    return new HostVolume(this.#host, name);
  }

  get #counts(): MountCounts {
    const { engine, user } = this.#options;
    if (engine === undefined) throw new Error(`the user '${user}' does not count Mounts`);
    return engine.mounts;
  }
}
