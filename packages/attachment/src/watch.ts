/**
 * Ends the uses of volumes that the host has lost, and finishes what a call has left undone.
 * fuse-mount/src/fencing/fences.ts says why volumes are fenced.
 */
import { lstatSync } from 'node:fs';
import type { MountEntry, VolumeNumber } from '@holdfast/protocol';
import { type Rounds, type Workers, withDeadline } from '@holdfast/runtime';
import { namesOfFenced } from './fenced-volumes.ts';
import { type AttachingHost, HostVolume } from './host-volume.ts';
import type { MountCountsView } from './mount-counts.ts';
import { mountAt, mountTable } from './mount-table.ts';
import type { LocalUse } from './use-records.ts';

/** Milliseconds between two looks for fences while there is one, or the kernel does not tell of new ones; and else. */
const FENCES_MS = 250;
const NO_FENCES_MS = 5_000;
/** Between two looks at the attached volumes, and after work that has failed. */
const AGAIN_MS = 2_000;
/** For an answer of the cluster. */
const CLUSTER_MS = 10_000;

/** The containers of a user that mounts volumes into them by itself, as Docker does. */
export interface OwnContainers {
  /** Resolves when all that have a volume have ended. */
  end(volume: string): Promise<void>;
  /** Those that were ended for these volumes may be started again. */
  cleared(volumes: readonly string[]): void;
}

/** Runs from its construction until it is closed. The work for one volume never waits for that of another. */
export class AttachmentWatch {
  readonly #host: AttachingHost;
  readonly #containers: OwnContainers | undefined;
  readonly #mounts: MountCountsView | undefined;
  readonly #closed = new AbortController();
  /** Work under way, by what it is for. */
  readonly #working = new Set<string>();
  /** The last failure of each, and when to try again. */
  readonly #failures = new Map<string, { reason: string; againAtMs: number }>();
  readonly #rounds: readonly Rounds[];

  constructor(
    host: AttachingHost,
    workers: Workers,
    containers?: OwnContainers,
    mounts?: MountCountsView,
  ) {
    this.#host = host;
    this.#containers = containers;
    this.#mounts = mounts;
    const { activity } = host.fences;
    const fences = workers.add('fences', FENCES_MS, async () => {
      const isAny = this.#checkFences();
      return isAny || !activity.isWatched() ? FENCES_MS : NO_FENCES_MS;
    });
    const volumes = workers.add('attached-volumes', AGAIN_MS, async () => {
      this.#checkVolumes();
      return AGAIN_MS;
    });
    this.#rounds = [fences.wakeOn(activity.onChange), volumes];
    for (const rounds of this.#rounds) rounds.start();
  }

  /** Work under way is not waited for: it may wait for a quorum, and the next watch goes on with it. */
  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.all(this.#rounds.map((rounds) => rounds.stop()));
  }

  /** Begins work unless it is under way or has just failed. A failure is logged once. */
  #begin(key: string, event: string, fields: object, work: () => Promise<void>): void {
    const failure = this.#failures.get(key);
    if (this.#working.has(key) || performance.now() < (failure?.againAtMs ?? 0)) return;
    this.#working.add(key);
    const failed = (error: unknown): void => {
      const reason = String(error);
      if (reason !== failure?.reason) this.#host.log.warn({ event, ...fields, reason });
      this.#failures.set(key, { reason, againAtMs: performance.now() + AGAIN_MS / 2 });
    };
    void work() // what follows never rejects
      .then(() => void this.#failures.delete(key), failed)
      .finally(() => this.#working.delete(key));
  }

  /** Returns whether there are any. */
  #checkFences(): boolean {
    const fenced = this.#host.fences.volumes();
    for (const number of fenced)
      this.#begin(`fence ${number}`, 'fence.kept', {}, () => this.#clearFence(number));
    return fenced.length > 0;
  }

  /** Ends this user's programs. The last user to do so lifts the fence. */
  async #clearFence(number: VolumeNumber): Promise<void> {
    const { cluster, host, records, fences } = this.#host;
    const isRaised = (): boolean => fences.volumes().includes(number);
    const numberOf = (name: string) => records.read(name)?.volume?.number;
    const recorded = records.names().filter((name) => numberOf(name) === number);
    const used = (this.#mounts?.volumes ?? []).filter((name) => numberOf(name) === undefined);
    const all = await withDeadline('the list of volumes', CLUSTER_MS, (limit) =>
      cluster.records(AbortSignal.any([limit, this.#closed.signal])),
    );
    const names = [...new Set([...recorded, ...namesOfFenced(number, all, { host, used })])];
    let isClear = true;
    for (const name of names)
      isClear = (await this.#clear(new HostVolume(this.#host, name), isRaised)) && isClear;
    if (isClear) fences.lift(number);
    this.#containers?.cleared(names);
  }

  /** False while other users have programs on the volume. Another process may have cleared up at any moment. */
  async #clear(volume: HostVolume, isLost: () => boolean): Promise<boolean> {
    // Without the lock: a container that ends detaches its volume.
    if (isLost()) await this.#containers?.end(volume.name);
    return this.#locked(volume, async () => isLost() && (await volume.suspend()));
  }

  #checkVolumes(): void {
    const { records, mountRoot } = this.#host;
    const names = records.names();
    const table = names.length > 0 ? mountTable() : [];
    // While the mount is down, ended containers could not start again, and those that are left may still be writing.
    const isMounted = mountAt(mountRoot.path, table) !== undefined;
    for (const name of names)
      this.#begin(`volume ${name}`, 'volume.unsettled', { volume: name }, () =>
        this.#checkVolume(new HostVolume(this.#host, name), isMounted ? table : undefined),
      );
  }

  async #checkVolume(volume: HostVolume, table: MountEntry[] | undefined): Promise<void> {
    const { fences, log } = this.#host;
    const { name, record } = volume;
    if (record?.uses.length === 0) return this.#releaseUnused(volume);
    if (record === undefined || table === undefined) return;
    if (record.volume !== undefined && fences.volumes().includes(record.volume.number)) return;
    // Under the lock, since an image that is just being mounted or unmounted looks lost.
    if (volume.isLost(table) && (await this.#locked(volume, async () => volume.isLost()))) {
      log.debug({ event: 'image.lost', volume: name });
      const isClear = await this.#clear(volume, () => volume.isLost());
      this.#containers?.cleared([name]);
      if (!isClear) return;
    }
    await this.#endAbandoned(volume);
    await this.#renewTargets(volume, table);
    const { device } = mountAt(volume.imageDirectory, table) ?? {};
    // The kernel unmounts the files from the host's mount when a lookup of their name fails.
    if (table.filter((one) => one.device === device).length === 1)
      await this.#locked(volume, async () => {
        if (volume.record?.imageOn !== undefined && !volume.isLost()) await volume.showImage();
      });
  }

  /** Ends the uses of commands that were killed, such as a restore into a block volume. */
  async #endAbandoned({ name, record }: HostVolume): Promise<void> {
    for (const { id, user } of record?.uses.filter((use) => use.isHeld) ?? []) {
      using hold = this.#host.records.hold(id);
      if (hold === undefined) continue;
      const volume = new HostVolume({ ...this.#host, user }, name);
      await this.#locked(volume, async () => {
        if (volume.record?.uses.some((use) => use.id === id))
          await volume.detach(id, this.#limit());
      });
    }
  }

  /** An orchestrator does not ask again for a container that it starts again. */
  async #renewTargets(volume: HostVolume, table: MountEntry[]): Promise<void> {
    const due = (mounts?: MountEntry[]): LocalUse[] =>
      (volume.record?.uses ?? []).filter(
        (use) =>
          use.user === this.#host.user &&
          use.target !== undefined &&
          (use.isSuspended ? isThere(use.target) : volume.isStranded(use, mounts)),
      );
    if (due(table).length === 0) return;
    await this.#locked(volume, async () => {
      for (const use of due()) await volume.attach(use, this.#limit());
    });
  }

  #releaseUnused(volume: HostVolume): Promise<void> {
    return this.#locked(volume, async () => {
      if (volume.record?.uses.length === 0) await volume.release(this.#limit());
    });
  }

  #locked<T>(volume: HostVolume, work: () => Promise<T>): Promise<T> {
    return volume.locked(work, this.#closed.signal);
  }

  #limit(): AbortSignal {
    return AbortSignal.any([AbortSignal.timeout(CLUSTER_MS), this.#closed.signal]);
  }
}

/** An orchestrator may have removed the target of a container that it has given up. */
function isThere(target: string): boolean {
  return lstatSync(target, { throwIfNoEntry: false }) !== undefined;
}
