/** Decides which container's server may work in a data directory. It reads no clock and no file. */
import { keyOf, type ServerProcess } from './servers.ts';

/**
 * Milliseconds for which a container that lives on keeps a directory after its server has ended. The entry point of an image starts
 * and stops several servers while it makes a new database, and another replica must not get in between.
 */
export const REST_MS = 5_000;

/** The processes of a host at one moment. */
export interface ServerCensus {
  readonly servers: readonly ServerProcess[];
  /** Of a clock that only grows. */
  readonly nowMs: number;
  /** Whether the container of a server that has ended is still there. */
  livesOn(server: ServerProcess): boolean;
}

/** Who has a directory. */
export interface DirectoryOwner {
  /** The latest process by which it was known. */
  readonly server: ServerProcess;
  /** Since when it has had no server. */
  readonly restsSinceMs?: number;
}

/** The owners of data directories, by `keyOf`. Nothing is stored: after a restart, the oldest server in a directory owns it. */
export class DirectoryOwners {
  readonly #owners = new Map<string, DirectoryOwner>();

  /** The directories that have an owner. */
  keys(): string[] {
    return [...this.#owners.keys()];
  }

  /** Whether the container of a process is known to own the directory in which it works. */
  isOwner({ directory, container }: ServerProcess): boolean {
    return this.#owners.get(keyOf(directory) ?? '')?.server.container === container;
  }

  /** The owner of a directory. `asker` is about to open its files, and becomes the owner if there is none. */
  settle(key: string, census: ServerCensus, asker?: ServerProcess): DirectoryOwner | undefined {
    const present = census.servers
      .filter((server) => !server.isSetUp && keyOf(server.directory) === key)
      // A PostgreSQL that asks has done nothing yet, however old its process is. A Redis may be saving.
      .filter((server) => server.database !== 'PostgreSQL' || server.pid !== asker?.pid)
      .toSorted((a, b) => a.startedAt - b.startedAt || a.pid - b.pid);
    const known = this.#owners.get(key);
    const kept = known && keptBy(known, asker ? [...present, asker] : present, census);
    const next = present[0] ?? asker;
    const owner = kept ?? (next && { server: next });
    if (owner === undefined) this.#owners.delete(key);
    else this.#owners.set(key, owner);
    return owner;
  }
}

function keptBy(
  owner: DirectoryOwner,
  present: readonly ServerProcess[],
  { servers, nowMs, livesOn }: ServerCensus,
): DirectoryOwner | undefined {
  const { container, pid, directory } = owner.server;
  // One that was just let in has not entered the directory yet.
  const isEntering = (one: ServerProcess): boolean =>
    one.pid === pid && keyOf(one.directory) === keyOf(directory);
  const others = servers.filter((one) => one.isSetUp || isEntering(one));
  const server = [...present, ...others].find((one) => one.container === container);
  if (server !== undefined) return { server };
  const { restsSinceMs = nowMs } = owner;
  const isResting = nowMs - restsSinceMs < REST_MS && livesOn(owner.server);
  return isResting ? { ...owner, restsSinceMs } : undefined;
}
