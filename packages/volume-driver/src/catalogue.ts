/** Remembers the volumes, so that Docker gets an answer while the cluster cannot be reached. */

import { StateFile } from '@holdfast/durable/state-file';
import { HoldfastError } from '@holdfast/protocol';
import { interruptible, type Rounds, Workers } from '@holdfast/runtime';
import { z } from 'zod';
import type { VolumeBackend, VolumeInfo } from './backend.ts';
import type { DriverLog } from './log.ts';
import type { QuorumWatch } from './quorum-watch.ts';

/** Milliseconds for a question about known volumes: the engine asks several for one container, and at its start one for each. */
const KNOWN_MS = 1_500;
/** Milliseconds for a question about a volume that is not known here: there is no other answer. */
const UNKNOWN_MS = 4_000;
/** Milliseconds for a look whether the cluster is back, for which nobody waits. */
const LOOK_MS = 10_000;
/** Milliseconds between two of them. */
const LOOK_AGAIN_MS = 1_000;
/** Milliseconds after which the volumes that other hosts have made are known here, though nobody asked for them. */
const REFRESH_MS = 30_000;

const volumeSchema = z.object({
  name: z.string(),
  createdAt: z.string(),
  status: z.record(z.string(), z.unknown()),
  inUseBy: z.array(z.string()),
});
const contentSchema = z.array(volumeSchema);

/** An answer about volumes, and whether the cluster gave it just now. */
export interface Answer<T> {
  readonly value: T;
  /** False: the cluster could not be asked; the value is what it said last. */
  readonly isFresh: boolean;
}

/**
 * What volumes there are, also while the cluster cannot be reached and after a restart in that time:
 * the engine takes every error of a Get for "does not exist" and would forget the volume.
 */
export class Catalogue {
  readonly #backend: VolumeBackend;
  /** Each file, with the identities that it has, and whether its last write has failed. */
  readonly #copies: { readonly file: StateFile; saved?: string; isFailing?: boolean }[];
  readonly #known: Map<string, VolumeInfo>;
  readonly #log: DriverLog;
  readonly #quorum: QuorumWatch;
  readonly #rounds: Rounds;
  /** The cluster did not answer the last time: known volumes are answered at once. */
  #isAway = false;

  /** Keeps a copy at each of `paths`, and begins with the first that can be read. */
  constructor(
    backend: VolumeBackend,
    quorum: QuorumWatch,
    paths: readonly string[],
    log: DriverLog,
    workers = new Workers(),
  ) {
    this.#rounds = workers.add('volume-list', LOOK_AGAIN_MS, async (stopped) => {
      await this.#look(stopped);
      return this.#isAway ? LOOK_AGAIN_MS : REFRESH_MS;
    });
    this.#quorum = quorum;
    this.#log = log;
    this.#backend = backend;
    this.#copies = paths.map((path) => ({ file: new StateFile(path, 1) }));
    const contents = this.#copies
      .values()
      .map(({ file }) => contentSchema.safeParse(file.read(log)).data);
    const content = contents.find((volumes) => volumes !== undefined) ?? [];
    this.#known = new Map(content.map((volume) => [volume.name, volume]));
  }

  /** The volumes as they were last known, by their names. */
  get known(): ReadonlyMap<string, VolumeInfo> {
    return this.#known;
  }

  /** Keeps what is known up to date. */
  start(): void {
    this.#rounds.start();
  }

  /** Gives up the look under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** All volumes; the last known ones when the cluster cannot be asked. */
  async list(): Promise<Answer<readonly VolumeInfo[]>> {
    return this.#ask(
      'the list of volumes',
      (signal) => this.#askForAll(signal),
      () => [...this.#known.values()],
    );
  }

  async #askForAll(signal: AbortSignal): Promise<readonly VolumeInfo[]> {
    const volumes = await this.#backend.list(signal);
    this.#known.clear();
    for (const volume of volumes) this.#known.set(volume.name, volume);
    return volumes;
  }

  /** One volume, or undefined when there is none. Throws when it is not known here and cannot be asked. */
  async get(name: string): Promise<Answer<VolumeInfo | undefined>> {
    return this.#ask(
      `volume '${name}'`,
      async (signal) => {
        const volume = await this.#backend.get(name, signal);
        if (volume === undefined) this.#known.delete(name);
        else this.#known.set(name, volume);
        return volume;
      },
      () => this.#known.get(name),
    );
  }

  /** Forgets a volume that was removed. */
  forget(name: string): void {
    this.#known.delete(name);
    this.#save();
  }

  async #ask<T>(
    what: string,
    ask: (signal: AbortSignal) => Promise<T>,
    recall: () => T,
  ): Promise<Answer<T>> {
    const known = recall();
    if (this.#isAway && known !== undefined) return { value: known, isFresh: false };
    try {
      const value = await this.#quorum.ask(what, known === undefined ? UNKNOWN_MS : KNOWN_MS, ask);
      this.#isAway = false;
      this.#save();
      return { value, isFresh: true };
    } catch (error) {
      if (error instanceof HoldfastError && error.kind === 'outage') {
        this.#isAway = true;
        this.#rounds.wake();
      }
      // Whatever went wrong, it was not the answer "does not exist".
      const value = recall();
      if (value === undefined) throw error;
      return { value, isFresh: false };
    }
  }

  /** Looks whether the cluster is back. */
  async #look(stopped: AbortSignal): Promise<void> {
    try {
      await this.#quorum.ask('the list of volumes', LOOK_MS, (signal) =>
        interruptible(this.#askForAll(signal), stopped),
      );
      this.#isAway = false;
      this.#save();
    } catch {
      // The next round tries again.
    }
  }

  /** Only names and birthdays matter after a restart; a changed status alone is not worth a flush. */
  #identities(): string {
    const all = [...this.#known.values()].map(({ name, createdAt }) => `${name} ${createdAt}`);
    return all.sort((one, other) => (one < other ? -1 : 1)).join('\n');
  }

  #save(): void {
    const identities = this.#identities();
    for (const copy of this.#copies.filter(({ saved }) => saved !== identities)) {
      try {
        copy.file.write([...this.#known.values()]);
        copy.saved = identities;
        copy.isFailing = false;
      } catch (error) {
        // Needed only after a restart in an outage: no reason to refuse an answer now.
        if (copy.isFailing !== true)
          this.#log.error({ event: 'volumes.not-saved', reason: String(error) });
        copy.isFailing = true;
      }
    }
  }
}
