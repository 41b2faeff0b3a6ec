/** Volumes that databases use: two servers that open one database on two hosts destroy it. */
import type { VolumeInfo } from './backend.ts';
import type { DriverLog } from './log.ts';
import type { MountRoot } from './mount-root.ts';

/** Where images of PostgreSQL, MySQL and MariaDB put their data, below the root of a volume. */
const FOLDERS = ['', 'data/', 'pgdata/', '18/docker/', '19/docker/', '20/docker/'];
/** Files that are in the data directory of every such server. */
const FILES = { PG_VERSION: 'PostgreSQL', 'mysql.ibd': 'MySQL', ibdata1: 'MySQL or MariaDB' };

/** Recommends access=single for volumes on which a database is. */
export class DatabaseAdvice {
  readonly #mountRoot: Pick<MountRoot, 'firstOf'>;
  readonly #log: DriverLog;
  /** Names of the servers, by volume. A volume that was made at another time is another one. */
  readonly #found = new Map<string, { readonly server: string; readonly createdAt: string }>();

  constructor(mountRoot: Pick<MountRoot, 'firstOf'>, log: DriverLog) {
    this.#mountRoot = mountRoot;
    this.#log = log;
  }

  /** What people are told of a volume, as far as it is known; undefined when all is well. */
  of({ name, createdAt, status }: VolumeInfo): string | undefined {
    const found = this.#found.get(name);
    if (found?.createdAt !== createdAt || status['access'] === 'single') return undefined;
    return `${found.server} keeps its data here, and two hosts could open it at once: run 'holdfast volume set ${name} access=single'`;
  }

  /** Looks whether a database is on a volume that is mounted here. Never throws: nothing depends on it. */
  async look(volume: VolumeInfo): Promise<void> {
    const { name, createdAt, status } = volume;
    if (status['access'] === 'single' || this.of(volume) !== undefined) return;
    const paths = FOLDERS.flatMap((folder) => Object.keys(FILES).map((file) => folder + file));
    const path = await this.#mountRoot.firstOf(name, paths).catch(() => undefined);
    const file = Object.entries(FILES).find(([known]) => path?.endsWith(known) === true);
    if (file === undefined) return;
    this.#found.set(name, { server: file[1], createdAt });
    this.#log.warn({ event: 'volume.database', volume: name, message: this.of(volume) });
  }

  /** The volume was removed: one of the same name is another one. */
  forget(name: string): void {
    this.#found.delete(name);
  }
}
