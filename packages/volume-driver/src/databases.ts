/** Volumes that databases use: two servers that open one database on two hosts destroy it. */
import { DATABASES, type Database, databaseAdvice } from '@holdfast/protocol';
import type { VolumeBackend, VolumeInfo } from './backend.ts';
import type { DriverLog } from './log.ts';
import type { MountRoot } from './mount-root.ts';

/** Where images of databases put their data, below the root of a volume. */
const FOLDERS = ['', 'data/', 'pgdata/', '18/docker/', '19/docker/', '20/docker/'];
/** Names by which the data directory of such a server is known. */
const FILES: Readonly<Record<string, Database>> = {
  PG_VERSION: 'PostgreSQL',
  'mysql.ibd': 'MySQL',
  ibdata1: 'MySQL or MariaDB',
  // Not dump.rdb, which is as likely to be a backup.
  appendonlydir: 'Redis or Valkey',
  'appendonly.aof': 'Redis or Valkey',
};
/** Milliseconds for which it is tried to tell the cluster. */
const NOTE_MS = 10_000;

/** Recommends access=single for volumes on which a database is. */
export class DatabaseAdvice {
  readonly #mountRoot: Pick<MountRoot, 'firstOf'>;
  readonly #backend: Pick<VolumeBackend, 'noteDatabase'>;
  readonly #log: DriverLog;
  /** Names of the servers, by volume. A volume that was made at another time is another one. */
  readonly #found = new Map<string, { readonly server: Database; readonly createdAt: string }>();

  constructor(
    mountRoot: Pick<MountRoot, 'firstOf'>,
    backend: Pick<VolumeBackend, 'noteDatabase'>,
    log: DriverLog,
  ) {
    this.#backend = backend;
    this.#mountRoot = mountRoot;
    this.#log = log;
  }

  /** What people are told of a volume, as far as it is known; undefined when all is well. */
  of(volume: VolumeInfo): string | undefined {
    const { name, status } = volume;
    const server = this.#seenHere(volume) ?? DATABASES.find((one) => one === status['database']);
    if (server === undefined || status['access'] === 'single') return undefined;
    return databaseAdvice(name, server);
  }

  /** Looks whether a database is on a volume that is mounted here, and tells the cluster. Never throws: nothing depends on it. */
  async look(volume: VolumeInfo): Promise<void> {
    const { name, status } = volume;
    if (status['access'] === 'single') return;
    const server = this.#seenHere(volume) ?? (await this.#search(volume));
    if (server === undefined || status['database'] === server) return;
    // Docker does not wait for it, and the next look tries again.
    this.#backend.noteDatabase(name, server, AbortSignal.timeout(NOTE_MS)).catch(() => {});
  }

  #seenHere({ name, createdAt }: VolumeInfo): Database | undefined {
    const found = this.#found.get(name);
    return found?.createdAt === createdAt ? found.server : undefined;
  }

  async #search({ name, createdAt }: VolumeInfo): Promise<Database | undefined> {
    const paths = FOLDERS.flatMap((folder) => Object.keys(FILES).map((file) => folder + file));
    const path = await this.#mountRoot.firstOf(name, paths).catch(() => undefined);
    const [, server] = Object.entries(FILES).find(([file]) => path?.endsWith(file) === true) ?? [];
    if (server === undefined) return undefined;
    this.#found.set(name, { server, createdAt });
    this.#log.warn({
      event: 'volume.database',
      volume: name,
      message: databaseAdvice(name, server),
    });
    return server;
  }

  /** The volume was removed: one of the same name is another one. */
  forget(name: string): void {
    this.#found.delete(name);
  }
}
