/** Counts the Mount calls of a Docker Engine, and keeps the counts in a file. */

import { StateFile } from '@holdfast/durable/state-file';
import type { Log } from '@holdfast/runtime';
import { z } from 'zod';

/** For the attachments of the host, all containers of the engine that have a volume are one use, of this user and this id. */
export const DOCKER_USER = 'docker';
export const ENGINE_USE = 'engine';

/**
 * Why a count may be stale: `engine`, a new Docker Engine has come since, which no longer knows the
 * callers of the old one; `driver`, this driver or the engine was away since, and an Unmount may be missing.
 */
export type Suspicion = 'engine' | 'driver';

const callerSchema = z.object({
  id: z.string(),
  /** Mounts of this caller without their Unmount, at least 1. */
  count: z.number().int().positive(),
  suspicion: z.enum(['engine', 'driver']).optional(),
});
const contentSchema = z.object({
  /** The kernel's boot; another one has no container of this one. */
  bootId: z.string(),
  volumes: z.record(z.string(), z.array(callerSchema)),
});

type Caller = z.infer<typeof callerSchema>;

/** The counts, for those who do not own them. */
export type MountCountsView = Pick<
  MountCounts,
  'count' | 'has' | 'volumes' | 'changes' | 'engineChanges'
>;

/**
 * Who on this host has which volume mounted: counted by volume and caller id, because the engine
 * mounts twice under one id (`docker cp` into a running container) and each Mount has an Unmount of
 * its own. Every change is in the file before it returns, so that a driver started again goes on counting.
 * The file is not part of a volume's record, since a Mount must be counted while another call has the volume's lock.
 */
export class MountCounts {
  readonly #file: StateFile;
  readonly #bootId: string;
  readonly #volumes: Map<string, Caller[]>;
  readonly #log: Log;
  #engineChanges = 0;
  #changes = 0;

  /**
   * Reads the counts back; all of them become suspect, and those of an earlier boot are gone.
   * NEWER_FORMAT as {@link StateFile}.
   */
  constructor(path: string, bootId: string, log: Log) {
    this.#file = new StateFile(path, 1);
    this.#bootId = bootId;
    this.#log = log;
    const content = contentSchema.safeParse(this.#file.read(log)).data;
    const survives = content !== undefined && content.bootId === bootId;
    this.#volumes = new Map(survives ? Object.entries(content.volumes) : []);
    this.#suspectAll('driver');
  }

  /** Mounts of the volume on this host without their Unmount. */
  count(volume: string): number {
    const callers = this.#volumes.get(volume) ?? [];
    return callers.reduce((sum, caller) => sum + caller.count, 0);
  }

  /** Volumes with a count. */
  get volumes(): string[] {
    return [...this.#volumes.keys()];
  }

  /** How often the counts have changed. */
  get changes(): number {
    return this.#changes;
  }

  /** Counts one Mount. DISK_FAILED, and it is not counted, when the count of a new caller cannot be kept. */
  add(volume: string, id: string): void {
    if (this.addAgain(volume, id)) return;
    this.#volumes.set(volume, [...(this.#volumes.get(volume) ?? []), { id, count: 1 }]);
    try {
      this.#save();
    } catch (error) {
      this.#subtract(volume, id);
      throw error;
    }
  }

  /** Counts one more Mount of a caller that certainly has one, even when that cannot be saved. False: there is no such caller. */
  addAgain(volume: string, id: string): boolean {
    const callers = this.#volumes.get(volume) ?? [];
    const known = callers.find((caller) => caller.id === id && caller.suspicion === undefined);
    if (known === undefined) return false;
    known.count += 1;
    this.#saveIfPossible();
    return true;
  }

  /**
   * A Mount has failed. If it was for `docker cp` into a running container, the engine may send an Unmount all the same, which
   * would take the container's own count. So a caller with a suspect count gets one more.
   */
  addRefused(volume: string, id: string): void {
    const suspect = this.#volumes.get(volume)?.find((caller) => caller.id === id);
    if (suspect?.suspicion === undefined) return;
    suspect.count += 1;
    this.#saveIfPossible();
  }

  /** Whether a caller has a Mount without its Unmount. */
  has(volume: string, id: string): boolean {
    return this.#volumes.get(volume)?.some((caller) => caller.id === id) === true;
  }

  /** Counts one Unmount; false when that caller has no Mount, as after a retry. */
  release(volume: string, id: string): boolean {
    const isCounted = this.#subtract(volume, id);
    if (isCounted) this.#saveIfPossible();
    return isCounted;
  }

  /** A new engine has introduced itself: nothing that is counted now is certain any more. */
  engineChanged(): void {
    this.#engineChanges += 1;
    this.#suspectAll('engine');
    this.#saveIfPossible();
  }

  /** Containers that end from now on get no Unmount. The next engine does not introduce itself to a managed plugin. */
  engineGone(): void {
    this.#engineChanges += 1;
    this.#suspectAll('driver');
    this.#saveIfPossible();
  }

  /** How often an engine has come or gone. */
  get engineChanges(): number {
    return this.#engineChanges;
  }

  /** Makes a caller suspect, and answers true, if an engine has come or gone since {@link engineChanges} was read. */
  suspectSince(engineChanges: number, volume: string, id: string): boolean {
    if (engineChanges === this.#engineChanges) return false;
    // The weaker reason: the caller may be the new engine's. Not saved, since all that is read back is suspect.
    for (const caller of this.#volumes.get(volume) ?? [])
      if (caller.id === id) caller.suspicion ??= 'driver';
    return true;
  }

  /** The reasons for which counts of the volume are suspect; empty when all are certain. */
  suspicions(volume: string): ReadonlySet<Suspicion> {
    const callers = this.#volumes.get(volume) ?? [];
    return new Set(
      callers.flatMap(({ suspicion }) => (suspicion === undefined ? [] : [suspicion])),
    );
  }

  /** Volumes with a count that is suspect. */
  get suspects(): string[] {
    return this.volumes.filter((volume) => this.suspicions(volume).size > 0);
  }

  /** Drops the volume's counts that are suspect for one of these reasons. */
  dropSuspects(volume: string, reasons: readonly Suspicion[]): void {
    this.#prune(volume, ({ suspicion }) => suspicion === undefined || !reasons.includes(suspicion));
    this.#saveIfPossible();
  }

  #subtract(volume: string, id: string): boolean {
    const own = (this.#volumes.get(volume) ?? []).filter((caller) => caller.id === id);
    // What is certain goes first: the suspect rest is then for the reconciliation to judge.
    const caller = own.find(({ suspicion }) => suspicion === undefined) ?? own[0];
    if (caller === undefined) return false;
    caller.count -= 1;
    this.#prune(volume, (other) => other.count > 0);
    return true;
  }

  #suspectAll(suspicion: Suspicion): void {
    for (const callers of this.#volumes.values()) {
      for (const caller of callers) {
        // Having outlived its engine is the stronger reason and stays.
        caller.suspicion = caller.suspicion === 'engine' ? 'engine' : suspicion;
      }
    }
  }

  #prune(volume: string, keep: (caller: Caller) => boolean): void {
    const callers = (this.#volumes.get(volume) ?? []).filter(keep);
    if (callers.length === 0) this.#volumes.delete(volume);
    else this.#volumes.set(volume, callers);
  }

  /** For changes that a full disk must not stop: a count too many is found out after a restart. */
  #saveIfPossible(): void {
    try {
      this.#save();
    } catch (error) {
      this.#log.error({ event: 'mounts.not-saved', reason: String(error) });
    }
  }

  #save(): void {
    this.#changes += 1;
    this.#file.write({ bootId: this.#bootId, volumes: Object.fromEntries(this.#volumes) });
  }
}
