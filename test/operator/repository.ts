/** The repository of backups, which outlives a fire. It is read in this process, which saves starting a command for each look. */
import {
  type BackupSnapshot,
  initRepository,
  listSnapshots,
  type Repository,
} from '@holdfast/backup';
import { DirectoryStore } from '@holdfast/object-store';
import { restoreToDirectory } from '../../packages/volume-jobs/src/backup/backup-volume.ts';
import { expectThat } from './fault.ts';
import { type Backup, existing } from './model.ts';

export const PASSWORD = 'operator';
/** The usual cost of the password would be half of each command's. */
const CHEAP = { N: 1_024, r: 8, p: 1 };

/** Knows which real backup each one of the model is. */
export class BackupStore {
  readonly directory: string;
  readonly #repository: Repository;
  readonly #real = new Map<string, BackupSnapshot>();

  private constructor(directory: string, repository: Repository) {
    this.directory = directory;
    this.#repository = repository;
  }

  static async create(directory: string): Promise<BackupStore> {
    const store = new DirectoryStore(directory);
    return new BackupStore(
      directory,
      await initRepository({ store, password: PASSWORD, cost: CHEAP }),
    );
  }

  idOf({ id }: Backup): string {
    return existing(this.#real.get(id)).id;
  }

  /**
   * Throws a Fault unless the repository has just these backups, with each group at one instant. A new one of the model is the
   * newest of its volume. Resolves to the ids of new ones beside those, as a command leaves them that is killed and run again.
   */
  async match(backups: readonly Backup[]): Promise<string[]> {
    const listed = await listSnapshots(this.#repository);
    const known = new Set(this.#real.values().map(({ id }) => id));
    const fresh = listed.filter(({ id }) => !known.has(id));
    for (const { id, volume } of backups.filter((backup) => !this.#real.has(backup.id))) {
      const real = fresh.findLast(({ paths }) => paths[0] === `/volumes/${volume.name}`);
      expectThat(real, `the repository has no new backup of '${volume.name}'`);
      this.#real.set(id, real);
    }
    for (const [id, real] of this.#real) {
      const backup = backups.find((one) => one.id === id);
      const isListed = listed.some((one) => one.id === real.id);
      const what = `backup ${real.id.slice(0, 8)} of ${real.paths[0]}`;
      expectThat(
        isListed === Boolean(backup),
        `${what} ${isListed ? 'is still there' : 'is gone'}`,
      );
      const times = backup?.group?.map((other) => this.#real.get(other)?.timeNs);
      expectThat(new Set(times).size <= 1, `${what} is not of one instant with its group`);
    }
    const matched = new Set(this.#real.values());
    return fresh.filter((one) => !matched.has(one)).map(({ id }) => id);
  }

  async restore({ id }: Backup, directory: string): Promise<void> {
    const request = { snapshot: existing(this.#real.get(id)), isExact: false, lockWaitMs: 0 };
    const [ignore, signal] = [() => {}, new AbortController().signal];
    const report = { onExpected: ignore, onProgress: ignore, onWarning: ignore, signal };
    await restoreToDirectory(this.#repository, { ...request, directory }, report);
  }

  /** Behind the cluster's back. */
  async lose(backup: Backup): Promise<void> {
    await this.#repository.store.delete(`snapshots/${this.idOf(backup)}`);
  }

  /** Meanwhile it has the lock that a host leaves when it burns during a prune. */
  async locked<T>(work: () => Promise<T>): Promise<T> {
    const lock = { time: new Date().toISOString(), exclusive: true, hostname: 'burnt', pid: 1 };
    const id = await this.#repository.save('locks', lock);
    return work().finally(() => this.#repository.store.delete(`locks/${id}`));
  }
}
