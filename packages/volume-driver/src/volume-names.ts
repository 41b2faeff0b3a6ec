/**
 * Keeps local volumes of the engine from taking the names of the cluster's volumes, and finds those that have.
 *
 * An engine makes a local volume of each name that a container wants and no driver has just then, unless it remembers the name
 * as another driver's. It remembers what it was asked about since its start (`checkConflict` and `Get` in moby's
 * volume/service/store.go).
 */
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import type { HiddenVolume } from '@holdfast/history/reports/report';
import { interruptible, type Rounds, type Workers } from '@holdfast/runtime';
import type { Catalogue } from './catalogue.ts';
import type { LocalVolumes } from './local-volumes.ts';

/** Milliseconds between two looks. */
const LOOK_MS = 5_000;

/** What {@link VolumeNames} works with. */
export interface VolumeNamesParts {
  readonly catalogue: Pick<Catalogue, 'known'>;
  readonly localVolumes: LocalVolumes;
  readonly workers: Workers;
}

/** Asks the engine once about each volume of the cluster, and again and again for its local ones. */
export class VolumeNames {
  readonly #parts: VolumeNamesParts;
  readonly #rounds: Rounds;
  /** The volumes that this engine was asked about: the time at which each was made, by its name. */
  #reserved = new Map<string, string>();
  #hidden: readonly HiddenVolume[] = [];

  constructor(parts: VolumeNamesParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('volume-names', LOOK_MS, (signal) =>
      interruptible(this.look(signal), signal).then(() => LOOK_MS),
    );
  }

  /** What the last look has found, as far as a report holds it. */
  get hidden(): HiddenVolume[] {
    return this.#hidden.slice(0, HISTORY_LIMITS.reportedHiddenMax);
  }

  start(): void {
    this.#rounds.start();
  }

  /** An engine has started, and remembers nothing. */
  engineChanged(): void {
    this.#reserved = new Map();
    this.#rounds.wake();
  }

  /** Gives up the look under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** One look. Throws UNREACHABLE or DEADLINE when no engine answers, and the signal's reason. */
  async look(signal: AbortSignal): Promise<void> {
    const { catalogue, localVolumes } = this.#parts;
    const { known } = catalogue;
    const reserved = this.#reserved;
    const local = new Set(known.size === 0 ? [] : await localVolumes.names());
    const names = [...local].filter((name) => known.has(name));
    this.#hidden = names.length === 0 ? [] : await localVolumes.withUsers(names);
    // A name that is hidden now has to be reserved once the local volume is removed.
    for (const name of reserved.keys())
      if (!known.has(name) || local.has(name)) reserved.delete(name);
    for (const { name, createdAt } of Array.from(known.values())) {
      if (local.has(name) || reserved.get(name) === createdAt) continue;
      signal.throwIfAborted();
      await localVolumes.reserve(name);
      reserved.set(name, createdAt);
    }
  }
}
