/** Removes the snapshots that shards took while one host wrote alone, once nothing can need them: docs/decisions/0055-outage-snapshots.md. */
import {
  type ClusterMap,
  codeOf,
  groupsAmong,
  hasWitness,
  OUTAGE_SNAPSHOTS,
  type Snapshot,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { AbsentData, FindAbsentData } from '@holdfast/repair';
import type { OnFailure, Rounds, Workers } from '@holdfast/runtime';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeSnapshots } from './snapshots.ts';

/** What {@link OutageSnapshots} works with. */
export interface OutageSnapshotsParts {
  readonly map: { readonly current: ClusterMap | undefined };
  readonly registry: Pick<Registry, 'view' | 'isLeader'>;
  readonly snapshots: Pick<VolumeSnapshots, 'list' | 'isHeld' | 'removeListed'>;
  readonly findAbsent: FindAbsentData;
  /** What an earlier search has found absent. It only saves searching again. */
  readonly knownAbsent: () => readonly AbsentData[];
  readonly config: { readonly repairIntervalMs: number };
  readonly workers: Workers;
}

/** Milliseconds between looks without a cause. They find the snapshots of volumes that have come out of the trash. */
const ROUTINE_MS = 3_600_000;
/** The rest after a look is at least so many times as long as it took: shards have clients. */
const REST_FACTOR = 4;

/** Works on the leader of the system shard. */
export class OutageSnapshots {
  readonly #parts: OutageSnapshotsParts;
  readonly #rounds: Rounds;
  /** The last look that left no snapshot. */
  #clean: { readonly epoch: number; readonly atMs: number } | undefined;
  #hadWitness = false;

  constructor(parts: OutageSnapshotsParts) {
    this.#parts = parts;
    const { repairIntervalMs } = parts.config;
    this.#rounds = parts.workers.add('outage-snapshots', repairIntervalMs, async (...round) => {
      const beganMs = performance.now();
      await this.#look(...round);
      return Math.max(repairIntervalMs, (performance.now() - beganMs) * REST_FACTOR);
    });
  }

  start(): void {
    this.#rounds.start();
  }

  /** Ends after the question that is under way. */
  close(): Promise<void> {
    return this.#rounds.stop();
  }

  async #look(signal: AbortSignal, failed: OnFailure): Promise<void> {
    const { registry, snapshots, findAbsent, knownAbsent } = this.#parts;
    const map = this.#parts.map.current;
    this.#hadWitness ||= hasWitness(map?.peers ?? []);
    if (map === undefined || !registry.isLeader || !this.#isDue(map)) return;
    const found = await this.#find(map, signal);
    if (found.length === 0) this.#clean = { epoch: map.epoch, atMs: performance.now() };
    const before = neededIn((await registry.view({ view: 'volumes' })).volumes, knownAbsent());
    if (found.every(({ volume }) => before.has(volume.name))) return;
    // An outage also ends when the host with the single copies is given up. The snapshot is then all that is whole.
    const absent = await findAbsent(signal);
    const { volumes } = await registry.view({ view: 'volumes' });
    const needed = neededIn(volumes, absent);
    for (const { volume, snapshot } of found) {
      // The search tells of volumes by name.
      const hasItsName = volumes.some(
        ({ number, name }) => number === volume.number && name === volume.name,
      );
      if (!hasItsName || needed.has(volume.name) || signal.aborted) continue;
      if (!(await snapshots.isHeld(volume, snapshot)))
        await snapshots.removeListed(volume, snapshot).catch(failed);
    }
  }

  #isDue({ singleSince, epoch }: ClusterMap): boolean {
    if (singleSince !== undefined) return false;
    if (this.#clean === undefined) return true;
    const isOld = this.#clean.epoch !== epoch || performance.now() - this.#clean.atMs > ROUTINE_MS;
    return this.#hadWitness && isOld;
  }

  /** The snapshots of outages that were over in this map. Another one may have begun since. */
  async #find(
    { epoch }: ClusterMap,
    signal: AbortSignal,
  ): Promise<{ volume: VolumeRecord; snapshot: Snapshot }[]> {
    const { registry, snapshots } = this.#parts;
    const found = [];
    for (const volume of (await registry.view({ view: 'volumes' })).volumes) {
      signal.throwIfAborted();
      if (volume.state !== 'ready') continue;
      const all = await snapshots.list(volume).catch((error: unknown) => {
        // It was removed meanwhile.
        if (codeOf(error) === 'NOT_FOUND' || codeOf(error) === 'ENOENT') return [];
        throw error;
      });
      for (const snapshot of all) {
        const { name } = snapshot;
        if (
          name.startsWith(OUTAGE_SNAPSHOTS) &&
          Number(name.slice(OUTAGE_SNAPSHOTS.length)) < epoch
        )
          found.push({ volume, snapshot });
      }
    }
    return found;
  }
}

/** The names of the volumes that may have to go back: those with absent data, and the rest of their groups. */
function neededIn(volumes: readonly VolumeRecord[], absent: readonly AbsentData[]): Set<string> {
  const damaged = new Set(absent.flatMap(({ name, state }) => (state === 'trashed' ? [] : name)));
  const groups = groupsAmong(volumes).map((group) => group.volumes.map(({ name }) => name));
  return damaged.union(
    new Set(groups.filter((names) => names.some((one) => damaged.has(one))).flat()),
  );
}
