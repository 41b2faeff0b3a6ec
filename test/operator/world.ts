/** All that is real in a run: the cluster, its standby and the repository, and what they call the things of the model. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Files } from './content.ts';
import { expectRefusal } from './documented-errors.ts';
import {
  backupNamed,
  CODED_PEERS,
  emptyModel,
  existing,
  KEPT,
  type Model,
  type Volume,
  volumeNamed,
} from './model.ts';
import { BackupStore } from './repository.ts';
import { Site } from './site.ts';

export class World {
  readonly repository: BackupStore;
  /** The real names of the snapshots that {@link KEPT} stands for, by the ids of their volumes. */
  readonly kept = new Map<string, string>();
  readonly #directory: string;
  /** Each with the time at which the step had ended that led to it, ISO 8601. */
  readonly #history: { readonly model: Model; readonly since: string }[];
  #home: Site | undefined;
  #standby: Site | undefined;

  private constructor(directory: string, repository: BackupStore, peers: number) {
    this.#directory = directory;
    this.repository = repository;
    this.#history = [{ model: emptyModel(peers), since: '' }];
  }

  /** It has no cluster until {@link startAnew}. */
  static async create(peers: number): Promise<World> {
    const directory = mkdtempSync('/var/tmp/holdfast-operator-');
    return new World(directory, await BackupStore.create(join(directory, 'repository')), peers);
  }

  get home(): Site {
    return existing(this.#home);
  }

  get standby(): Site {
    return existing(this.#standby);
  }

  /** As it is after the last step that has ended. */
  get model(): Model {
    return existing(this.#history.at(-1)).model;
  }

  advance(model: Model): void {
    this.#history.push({ model, since: new Date().toISOString() });
  }

  /** All that a volume has held from a time on, ISO 8601. */
  filesSince({ id }: Volume, time: string): Files[] {
    const first = this.#history.findLastIndex(({ since }) => since <= time);
    const models = this.#history.slice(first).map(({ model }) => model);
    const states = models.flatMap(({ volumes, trash }) => [...volumes, ...trash]);
    return states.filter((volume) => volume.id === id).map(({ files }) => files);
  }

  /** Runs a line on the first cluster, with real names for `$directory`, `$a~1` and `a@$kept`. */
  holdfast<T>(line: string): Promise<T> {
    const real = line
      .replace('$directory', this.repository.directory)
      .replace(/\$\w+~\d+/, (label) => this.repository.idOf(backupNamed(this.model, label)))
      .replace(
        new RegExp(`(\\w+)@${RegExp.escape(KEPT)}`),
        (_, name: string) => `${name}@${this.kept.get(volumeNamed(this.model, name).id)}`,
      );
    return this.home.holdfast(real);
  }

  /** A path on the host that goes with the run. */
  scratch(name: string): string {
    return join(this.#directory, name);
  }

  expectRefusal(line: string, code: string): Promise<void> {
    return expectRefusal(this.holdfast(line), code);
  }

  /** Begins an empty cluster in the place of those that there are. */
  async startAnew(peers: number): Promise<void> {
    await this.#closeSites();
    this.#standby = undefined;
    // Only cold data is erasure-coded.
    process.env['HOLDFAST_COMPRESS_AFTER'] = peers === CODED_PEERS ? '1s' : '7d';
    this.#home = await Site.start('cluster', peers);
  }

  async startStandby(): Promise<void> {
    this.#standby = await Site.start('standby', 1);
    await this.#standby.restartWorker();
  }

  saveLogs(directory: string): void {
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory, { recursive: true });
    for (const site of [this.#home, this.#standby]) site?.saveLogs(directory);
  }

  async #closeSites(): Promise<void> {
    await Promise.all([this.#home?.close(), this.#standby?.close()]);
  }

  async close(): Promise<void> {
    await this.#closeSites().finally(() => rmSync(this.#directory, { recursive: true }));
  }
}
