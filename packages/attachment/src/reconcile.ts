/** Corrects this host's uses, and the cluster's record of them, after a call was missed or has failed. */
import { HoldfastError, type VolumeRecord } from '@holdfast/protocol';
import { type Rounds, type Workers, withDeadline } from '@holdfast/runtime';
import { volumesInMountNamespaces } from './container-mounts.ts';
import { type AttachingHost, HostVolume } from './host-volume.ts';
import type { KeyedQueue } from './keyed-queue.ts';
import { ENGINE_USE, type MountCounts, type Suspicion } from './mount-counts.ts';

/** Milliseconds between two passes while something is unsettled, and when nothing is. */
const UNSETTLED_MS = 30_000;
const SETTLED_MS = 300_000;
/** Milliseconds after a reason for a pass: a start, a new engine, a detach that failed. */
const SOON_MS = 2_000;

const CLUSTER_DEADLINE_MS = 10_000;

/** What the reconciliation wants to know from the engine. */
export interface EngineView {
  /** True: containers outlive their engine. Never together with Swarm. */
  readonly hasLiveRestore: boolean;
  /** Volumes of this driver in containers that run or are paused. */
  readonly volumesInUse: ReadonlySet<string>;
}

/** A Docker Engine, which mounts volumes into its containers by itself. */
export interface CountedEngine {
  readonly mounts: MountCounts;
  /** Rejects while the engine does not answer. Undefined: it cannot be asked at all. */
  readonly view: (() => Promise<EngineView>) | undefined;
}

/**
 * Brings together what containers really have mounted, the counts and records of this host, and the cluster's record of use.
 * Docker does not always send Unmount (it died, or the driver was away), a detach can fail while the cluster is away, and a boot
 * ends all uses without telling the cluster.
 */
export class Reconciliation {
  readonly #host: AttachingHost;
  readonly #queue: KeyedQueue;
  readonly #engine: CountedEngine | undefined;
  readonly #closed = new AbortController();
  /** Suspect volumes that nobody used at the pass before. */
  #idleBefore: ReadonlySet<string> = new Set();
  /** And those that somebody used then. */
  #usedBefore: ReadonlySet<string> = new Set();
  #hasClusterAnswered = false;
  readonly #passes: Rounds;
  #isStarted = false;

  /** `queue` is the one in which the engine's calls run. */
  constructor(
    host: AttachingHost,
    queue: KeyedQueue,
    engine: CountedEngine | undefined,
    workers: Workers,
  ) {
    this.#host = host;
    this.#queue = queue;
    this.#engine = engine;
    this.#passes = workers.add('reconcile', UNSETTLED_MS, async () =>
      (await this.runOnce()) ? SETTLED_MS : this.#retryMs(),
    );
  }

  /** Asks for a pass soon: something has happened. More follow from then on. */
  request(): void {
    if (this.#isStarted) this.#passes.wakeIn(SOON_MS);
    else if (!this.#closed.signal.aborted) this.#passes.start(SOON_MS);
    this.#isStarted = true;
  }

  /** Ends the passes; resolves when the one under way has ended. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#passes.stop();
  }

  /** One pass. True when nothing is left to settle. Never throws: what cannot be asked stays as it is. */
  async runOnce(): Promise<boolean> {
    const engine = this.#engine;
    const { log } = this.#host;
    try {
      const view = await engine?.view?.().catch((error: unknown) => {
        log.debug({ event: 'reconcile.engine-absent', reason: String(error) });
        return undefined;
      });
      // An engine that does not answer may be ending or starting containers right now.
      const isEngineAway = engine?.view !== undefined && view === undefined;
      if (engine !== undefined && !isEngineAway)
        return await this.#settleEngine(engine.mounts, view);
      await this.#releaseForgotten();
      return !isEngineAway;
    } catch (error) {
      const isOutage = error instanceof HoldfastError && error.kind === 'outage';
      if (isOutage || this.#closed.signal.aborted)
        log.debug({ event: 'reconcile.cluster-absent', reason: String(error) });
      else log.warn({ event: 'reconcile.failed', reason: String(error) });
      return false;
    }
  }

  /** After a boot, other hosts may wait for what this one had. There are no suspects then, whose two passes must lie apart. */
  #retryMs(): number {
    const hasSuspects = (this.#engine?.mounts.suspects.length ?? 0) > 0;
    return this.#hasClusterAnswered || hasSuspects ? UNSETTLED_MS : SOON_MS;
  }

  /** Gives back the volumes that only the cluster's record has on this host, as after a boot. */
  async #releaseForgotten(): Promise<void> {
    const { host, mountRoot } = this.#host;
    const forgotten = (await this.#clusterRecords())
      .filter(({ attachedTo }) => attachedTo.includes(host))
      .map(({ name }) => new HostVolume(this.#host, name))
      .filter(({ record }) => record === undefined);
    if (forgotten.length === 0) return;
    const mounted = await volumesInMountNamespaces(mountRoot);
    for (const volume of forgotten)
      await volume.locked(async () => {
        const isCounted = (this.#engine?.mounts.count(volume.name) ?? 0) > 0;
        if (!isCounted && !mounted.has(volume.name)) volume.markUnused();
      }, this.#closed.signal);
  }

  /** True when the counts are certain, and the records of this host and of the cluster agree with them. */
  async #settleEngine(mounts: MountCounts, view: EngineView | undefined): Promise<boolean> {
    const used = (await this.#mountedByEngine()).union(view?.volumesInUse ?? new Set<string>());
    if (view !== undefined) this.#judgeSuspects(mounts, view, used);
    const volumes = await this.#clusterRecords();
    let isSettled = true;
    for (const { name, attachedTo } of volumes) {
      const volume = new HostVolume(this.#host, name);
      const isUsed = (): boolean => mounts.count(name) > 0 || used.has(name);
      // What looks right may not stay so, while a try that was given up is on its way.
      const isWrong =
        !this.#isRecorded(volume, isUsed(), attachedTo) || this.#host.cluster.isInDoubt(name);
      if (isWrong) isSettled = (await this.#settle(volume, isUsed)) && isSettled;
      // No Unmount will end a use that is not counted. Mostly it has come already, and the container is just ending.
      if (mounts.count(name) === 0 && used.has(name)) {
        isSettled = false;
        if (isWrong) this.request();
      }
    }
    const known = new Set(volumes.map(({ name }) => name));
    for (const name of mounts.volumes) if (!known.has(name)) await this.#tellIfGone(mounts, name);
    return isSettled && mounts.suspects.length === 0;
  }

  /** The volumes in containers, except those that another user has: such mounts are not known to be the engine's. */
  async #mountedByEngine(): Promise<Set<string>> {
    const { records, mountRoot, user } = this.#host;
    const mounted = await volumesInMountNamespaces(mountRoot);
    const others = records
      .names()
      .filter((name) => records.read(name)?.uses.some((use) => use.user !== user));
    return mounted.difference(new Set(others));
  }

  #judgeSuspects(mounts: MountCounts, view: EngineView, used: ReadonlySet<string>): void {
    const { log } = this.#host;
    const drop = (volume: string, reasons: readonly Suspicion[]): void => {
      if (!reasons.some((reason) => mounts.suspicions(volume).has(reason))) return;
      mounts.dropSuspects(volume, reasons);
      log.info({ event: 'mounts.dropped', volume, reasons, remaining: mounts.count(volume) });
    };
    const { suspects } = mounts;
    const idle = new Set(suspects.filter((volume) => !used.has(volume)));
    for (const volume of suspects) {
      // Without live restore an engine that answers has ended all containers of the one before it.
      if (!view.hasLiveRestore) drop(volume, ['engine']);
      // Twice, because a container that was just being started is in use by nobody for a moment.
      if (idle.has(volume) && this.#idleBefore.has(volume)) drop(volume, ['engine', 'driver']);
    }
    // Its last container has just ended, and another host may be waiting for it.
    if (!idle.isDisjointFrom(this.#usedBefore)) this.request();
    this.#idleBefore = idle;
    this.#usedBefore = new Set(suspects).difference(idle);
  }

  /** Whether the records of this host and of the cluster agree with the engine's use of a volume. */
  #isRecorded(volume: HostVolume, isUsed: boolean, attachedTo: readonly string[]): boolean {
    const { host, user } = this.#host;
    if (isUsed) return attachedTo.includes(host) && volume.isAttached(ENGINE_USE);
    const users = (volume.record?.uses ?? []).map((use) => use.user);
    return !users.includes(user) && (users.length > 0 || !attachedTo.includes(host));
  }

  /** Another host may remove what was released from this one; containers here keep a dead folder. */
  async #tellIfGone(mounts: MountCounts, volume: string): Promise<void> {
    const { host, log } = this.#host;
    await this.#queue.run(volume, async () => {
      // Asked once more, because it may have been made and mounted since the list.
      const exists = (await this.#clusterRecords()).some(({ name }) => name === volume);
      if (exists || mounts.count(volume) === 0) return;
      log.warn({ event: 'volume.gone', volume, host, mounts: mounts.count(volume) });
    });
  }

  /** In the volume's queue: no Mount or Unmount happens between the check and the change. False: failed. */
  async #settle(volume: HostVolume, isUsed: () => boolean): Promise<boolean> {
    const { host, log } = this.#host;
    const { name } = volume;
    try {
      await this.#queue.run(name, async () => {
        const act = isUsed() ? 'attach' : 'detach';
        await withDeadline(`${act} of '${name}'`, CLUSTER_DEADLINE_MS, (signal) =>
          volume.locked(async () => {
            if (act === 'attach') await volume.attach({ id: ENGINE_USE }, signal);
            else await volume.detach(ENGINE_USE, signal);
          }, signal),
        );
        log.info({ event: `volume.${act}ed`, volume: name, host });
      });
      return true;
    } catch (error) {
      log.warn({ event: 'reconcile.unsettled', volume: name, reason: String(error) });
      return false;
    }
  }

  async #clusterRecords(): Promise<readonly Pick<VolumeRecord, 'name' | 'attachedTo'>[]> {
    const records = await withDeadline('the list of volumes', CLUSTER_DEADLINE_MS, (limit) =>
      this.#host.cluster.records(AbortSignal.any([limit, this.#closed.signal])),
    );
    this.#hasClusterAnswered = true;
    return records;
  }
}
