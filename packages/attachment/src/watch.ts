/** Keeps a host's attachments in order without being asked. fuse-mount/src/fencing/fences.ts says why volumes are fenced. */
import { lstatSync } from 'node:fs';
import type { VolumeFences } from '@holdfast/fuse-mount/fences';
import type { MountEntry, VolumeNumber } from '@holdfast/protocol';
import { type Log, Rounds, withDeadline } from '@holdfast/runtime';
import type { UsesInCluster } from './cluster-uses.ts';
import { volumesInMountNamespaces } from './container-mounts.ts';
import { namesOfFenced } from './fenced-volumes.ts';
import type { MountRoot } from './mount-root.ts';
import { mountAt, mountTable } from './mount-table.ts';
import type { LocalUse, UseRecords } from './use-records.ts';

/** Milliseconds between two looks for fences. */
const FENCES_MS = 250;
/** Between two looks at the attached volumes, and after work that has failed. */
const AGAIN_MS = 2_000;
/** Between two comparisons with the cluster's record. */
const COMPARE_MS = 300_000;
/** For an answer of the cluster. */
const CLUSTER_MS = 10_000;

/** The containers of a user that mounts volumes into them by itself, as Docker does. */
export interface OwnContainers {
  /** The volumes that they have. */
  volumes(): readonly string[];
  /** Resolves when all that have a volume have ended. */
  end(volume: string): Promise<void>;
  /** Those that were ended for these volumes may be started again. */
  cleared(volumes: readonly string[]): void;
}

/** What the watch works with. The functions are those of `Attachments`; all that change something need the volume's lock. */
interface WatchParts {
  readonly cluster: UsesInCluster;
  readonly host: string;
  readonly user: string;
  readonly log: Log;
  readonly containers: OwnContainers | undefined;
  readonly records: UseRecords;
  readonly fences: VolumeFences;
  readonly root: MountRoot;
  isLost(name: string, table?: MountEntry[]): boolean;
  isStranded(name: string, use: LocalUse, table?: MountEntry[]): boolean;
  suspend(name: string): Promise<boolean>;
  attach(name: string, use: LocalUse, signal: AbortSignal): Promise<unknown>;
  showImage(name: string): Promise<void>;
  release(name: string, signal: AbortSignal): Promise<void>;
}

/** Runs from its construction until it is closed. The work for one volume never waits for that of another. */
export class AttachmentWatch {
  readonly #parts: WatchParts;
  readonly #closed = new AbortController();
  /** Work under way, by what it is for. */
  readonly #working = new Set<string>();
  /** The last failure of each, and when to try again. */
  readonly #failures = new Map<string, { reason: string; againAtMs: number }>();
  readonly #rounds: readonly Rounds[];
  #compareAtMs = performance.now() + CLUSTER_MS;

  constructor(parts: WatchParts) {
    this.#parts = parts;
    this.#rounds = [
      this.#every(FENCES_MS, 'fences', () => this.#lookForFences()),
      this.#every(AGAIN_MS, 'volumes', () => this.#lookAtVolumes()),
    ];
  }

  /** Work under way is not waited for: it may wait for a quorum, and the next watch goes on with it. */
  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.all(this.#rounds.map((rounds) => rounds.stop()));
  }

  #every(ms: number, what: string, look: () => void): Rounds {
    const rounds = new Rounds(async () => {
      this.#begin(what, 'attachments.unknown', {}, async () => look());
      return ms;
    });
    rounds.start();
    return rounds;
  }

  /** Begins work unless it is under way or has just failed. A failure is logged once. */
  #begin(key: string, event: string, fields: object, work: () => Promise<void>): void {
    const failure = this.#failures.get(key);
    if (this.#working.has(key) || performance.now() < (failure?.againAtMs ?? 0)) return;
    this.#working.add(key);
    const failed = (error: unknown): void => {
      const reason = String(error);
      if (reason !== failure?.reason) this.#parts.log.warn({ event, ...fields, reason });
      this.#failures.set(key, { reason, againAtMs: performance.now() + AGAIN_MS / 2 });
    };
    void work() // what follows never rejects
      .then(() => void this.#failures.delete(key), failed)
      .finally(() => this.#working.delete(key));
  }

  #lookForFences(): void {
    for (const number of this.#parts.fences.volumes())
      this.#begin(`fence ${number}`, 'fence.kept', {}, () => this.#clearFence(number));
  }

  /** Ends this user's programs. The last user to do so lifts the fence. */
  async #clearFence(number: VolumeNumber): Promise<void> {
    const { cluster, host, containers, records, fences } = this.#parts;
    const isRaised = (): boolean => fences.volumes().includes(number);
    const numberOf = (name: string) => records.read(name)?.volume?.number;
    const recorded = records.names().filter((name) => numberOf(name) === number);
    const used = (containers?.volumes() ?? []).filter((name) => numberOf(name) === undefined);
    const all = await this.#ask('the list of volumes', (signal) => cluster.records(signal));
    const names = [...new Set([...recorded, ...namesOfFenced(number, all, { host, used })])];
    let isClear = true;
    for (const name of names) isClear = (await this.#clear(name, isRaised)) && isClear;
    if (isClear) fences.lift(number);
    containers?.cleared(names);
  }

  /** False while other users have programs on the volume. Another process may have cleared up at any moment. */
  async #clear(name: string, isLost: () => boolean): Promise<boolean> {
    const { containers, suspend } = this.#parts;
    // Without the lock: a container that ends detaches its volume.
    if (isLost()) await containers?.end(name);
    return this.#locked(name, async () => isLost() && (await suspend(name)));
  }

  #lookAtVolumes(): void {
    const { records, root } = this.#parts;
    const names = records.names();
    const table = names.length > 0 ? mountTable() : [];
    // While the mount is down, ended containers could not start again, and those that are left may still be writing.
    const isMounted = mountAt(root.path, table) !== undefined;
    for (const volume of names)
      this.#begin(`volume ${volume}`, 'volume.unsettled', { volume }, () =>
        this.#settle(volume, isMounted ? table : undefined),
      );
    if (performance.now() >= this.#compareAtMs)
      this.#begin('comparison', 'attachments.not-compared', {}, () => this.#releaseForgotten());
  }

  async #settle(name: string, table: MountEntry[] | undefined): Promise<void> {
    const { records, fences, containers, isLost, showImage } = this.#parts;
    const record = records.read(name);
    if (record?.uses.length === 0) return this.#releaseUnused(name);
    if (record === undefined || table === undefined) return;
    if (record.volume !== undefined && fences.volumes().includes(record.volume.number)) return;
    // Under the lock, since an image that is just being mounted or unmounted looks lost.
    if (isLost(name, table) && (await this.#locked(name, async () => isLost(name)))) {
      this.#parts.log.debug({ event: 'image.lost', volume: name });
      const isClear = await this.#clear(name, () => isLost(name));
      containers?.cleared([name]);
      if (!isClear) return;
    }
    await this.#renewTargets(name, table);
    const { device } = mountAt(records.imageDirectory(name), table) ?? {};
    // The kernel unmounts the files from the host's mount when a lookup of their name fails.
    if (table.filter((one) => one.device === device).length === 1)
      await this.#locked(name, async () => {
        if (records.read(name)?.imageOn !== undefined && !isLost(name)) await showImage(name);
      });
  }

  /** An orchestrator does not ask again for a container that it starts again. */
  async #renewTargets(name: string, table: MountEntry[]): Promise<void> {
    const { records, user, isStranded, attach } = this.#parts;
    const due = (mounts?: MountEntry[]): LocalUse[] =>
      (records.read(name)?.uses ?? []).filter(
        (use) =>
          use.user === user &&
          use.target !== undefined &&
          (use.isSuspended ? isThere(use.target) : isStranded(name, use, mounts)),
      );
    if (due(table).length === 0) return;
    await this.#locked(name, async () => {
      for (const use of due()) await attach(name, use, this.#limit());
    });
  }

  #releaseUnused(name: string): Promise<void> {
    const { records, release } = this.#parts;
    return this.#locked(name, async () => {
      if (records.read(name)?.uses.length === 0) await release(name, this.#limit());
    });
  }

  /** After a boot, the cluster still has this host down for the volumes that it had. */
  async #releaseForgotten(): Promise<void> {
    const { cluster, host, records, containers, root } = this.#parts;
    const all = await this.#ask('the list of volumes', (signal) => cluster.records(signal));
    const forgotten = all.filter(
      ({ name, attachedTo }) => attachedTo.includes(host) && records.read(name) === undefined,
    );
    // Containers from before an upgrade have no records at first.
    const mounted = forgotten.length > 0 ? await volumesInMountNamespaces(root) : new Set();
    for (const { name } of forgotten)
      await this.#locked(name, async () => {
        const isUsed = mounted.has(name) || containers?.volumes().includes(name) === true;
        if (!isUsed && records.read(name) === undefined) records.write(name, { uses: [] });
      });
    this.#compareAtMs = performance.now() + COMPARE_MS;
  }

  #locked<T>(name: string, work: () => Promise<T>): Promise<T> {
    return this.#parts.records.locked(name, work, this.#closed.signal);
  }

  #ask<T>(what: string, ask: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return withDeadline(what, CLUSTER_MS, (limit) =>
      ask(AbortSignal.any([limit, this.#closed.signal])),
    );
  }

  #limit(): AbortSignal {
    return AbortSignal.any([AbortSignal.timeout(CLUSTER_MS), this.#closed.signal]);
  }
}

/** An orchestrator may have removed the target of a container that it has given up. */
function isThere(target: string): boolean {
  return lstatSync(target, { throwIfNoEntry: false }) !== undefined;
}
