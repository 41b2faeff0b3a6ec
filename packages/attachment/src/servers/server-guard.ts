/** Keeps a second database server of this host off the files of a first. See docs/decisions/0051-one-server.md. */
import { dirname, join } from 'node:path';
import { type Log, pause, type Rounds, type Workers } from '@holdfast/runtime';
import { containerOf, processIds } from '../container-mounts.ts';
import { dataDirectoriesOf } from '../data-directories.ts';
import type { MountRoot } from '../mount-root.ts';
import { mountAt } from '../mount-table.ts';
import { DirectoryOwners, type ServerCensus } from './directory-owners.ts';
import { GateKeeper } from './gate-keeper.ts';
import { OpenGate, type WaitingOpen } from './open-gate.ts';
import {
  directoryOfProcess,
  eldersOf,
  mountedBy,
  serverProcess,
  serverProcesses,
  tellContainer,
} from './server-processes.ts';
import {
  type DataDirectory,
  isDeleted,
  keyOf,
  OPENED_FIRST,
  type ServerProcess,
  secondServerText,
} from './servers.ts';

/** Milliseconds between two looks at all processes of the host, and between two at those that are new. */
const LOOK_MS = 2_000;
const POLL_MS = 250;
/** The latter after a volume has got a further container, and for how long: replicas may then start on an empty volume. */
const ALERT = { intervalMs: 50, lastsMs: 30_000 } as const;

/** Milliseconds for which a refusal is told of, if the first server runs so long. */
const REFUSAL_MS = 86_400_000;

/** The last time that a second server was refused in a volume. */
export interface ServerRefusal {
  readonly volume: string;
  readonly database: string;
  /** ISO 8601. */
  readonly at: string;
}

/** What {@link ServerGuard} works with. */
export interface ServerGuardParts {
  readonly root: MountRoot;
  /** The file that names the keeper of this user's gate. */
  readonly note: string;
  readonly log: Log;
  readonly workers: Workers;
  /** The block volumes that are mounted. */
  images(): readonly { readonly volume: string; readonly device: string }[];
}

/**
 * Marks the files that a server opens first, so that the kernel asks before it goes on. A server is killed there while another
 * container has one in the same directory. All other programs pass. Data directories are found by the servers that work in them,
 * and by a search before a volume gets a further container. It runs from its construction until it is closed.
 */
export class ServerGuard {
  readonly #parts: ServerGuardParts;
  readonly #keeper: GateKeeper;
  readonly #owners = new DirectoryOwners();
  readonly #closed = new AbortController();
  readonly #rounds: Rounds;
  /** Marks that are set or under way, by the server that they were set for and the name. */
  #marks = new Map<string, Promise<void>>();
  /** The processes that the last look found in a directory of another container. */
  #intruders = new Set<number>();
  #gate: OpenGate | undefined;
  /** The processes at the last two regular looks, the earlier first. A new one may not have become a server yet. */
  #seen: readonly [Set<number>, Set<number>] = [new Set(), new Set()];
  #lookAtMs = 0;
  #alertUntilMs = 0;
  /** Volumes in which a look is searching for a new data directory. */
  readonly #searched = new Set<string>();
  #lastFailure = '';
  /** By volume: the server that had its files at the last refusal. */
  readonly #refusals = new Map<string, { readonly owner: ServerProcess; readonly atMs: number }>();

  constructor(parts: ServerGuardParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('server-guard', POLL_MS, async () => this.#round());
    this.#keeper = new GateKeeper(parts.note);
    try {
      const gate = this.#keeper.adopt();
      if (gate !== undefined) this.#serve(gate);
    } catch (error) {
      this.#failed(error);
    }
    this.#rounds.start();
  }

  /** The gate stays shut, with its keeper, until the next guard answers. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#rounds.stop();
  }

  /**
   * Call before a volume gets a container beside another. Throws as `MountRoot.entriesOf`, and ENOTSUP if the volume has such a
   * database and the kernel cannot guard it.
   */
  async prepare(volume: string): Promise<void> {
    this.#alertUntilMs = performance.now() + ALERT.lastsMs;
    this.#rounds.wake();
    for (const server of this.#servers(serverProcesses()).filter((one) => one.volume === volume))
      await this.#mark(`/proc/${server.pid}/cwd`, OPENED_FIRST[server.database]);
    await this.#search(volume);
  }

  /** The refusals of the last day whose first server still runs: whatever was to take its place has not done so. */
  refusals(): ServerRefusal[] {
    for (const [volume, { owner, atMs }] of this.#refusals) {
      const runs = serverProcess(owner.pid)?.startedAt === owner.startedAt;
      if (!runs || Date.now() - atMs > REFUSAL_MS) this.#refusals.delete(volume);
    }
    return Array.from(this.#refusals, ([volume, { owner, atMs }]) => ({
      volume,
      database: owner.database,
      at: new Date(atMs).toISOString(),
    }));
  }

  async #search(volume: string): Promise<void> {
    const { root } = this.#parts;
    for await (const { path, database } of dataDirectoriesOf(root, volume, this.#closed.signal))
      if (database === 'PostgreSQL' || database === 'Redis or Valkey')
        await this.#mark(join(root.mountpointOf(volume), ...path), OPENED_FIRST[database]);
  }

  /** Resolves to whether all were there. */
  async #mark(directory: string, names: readonly string[]): Promise<boolean> {
    this.#closed.signal.throwIfAborted();
    const gate = this.#gate ?? this.#serve(OpenGate.create());
    this.#keep();
    const marked = await Promise.all(names.map((name) => gate.mark(`${directory}/${name}`)));
    return !marked.includes(false);
  }

  #keep(): void {
    const device = this.#gate && mountAt(this.#parts.root.path)?.device;
    if (this.#gate !== undefined && device !== undefined) this.#keeper.keep(this.#gate, device);
  }

  #serve(gate: OpenGate): OpenGate {
    this.#gate = gate;
    void this.#answerAll(gate).catch((error: unknown) => this.#failed(error));
    return gate;
  }

  async #answerAll(gate: OpenGate): Promise<void> {
    const answers = new Set<Promise<unknown>>();
    while (!this.#closed.signal.aborted) {
      const open = await gate.next();
      if (open === undefined) continue;
      const answer: Promise<unknown> = this.#mayOpen(open)
        .catch((error: unknown) => this.#failed(error))
        .then((isAllowed) => open.answer(isAllowed === true))
        .finally(() => answers.delete(answer));
      answers.add(answer);
    }
    await Promise.all(answers);
    gate.close();
  }

  async #mayOpen(open: WaitingOpen): Promise<boolean> {
    for (;;) {
      const isAllowed = this.#judge(open);
      if (isAllowed !== undefined || this.#closed.signal.aborted) return isAllowed === true;
      await pause(POLL_MS, this.#closed.signal);
    }
  }

  /** Undefined: the open has to wait. */
  #judge(open: WaitingOpen): boolean | undefined {
    const asker = serverProcess(open.pid);
    if (asker === undefined || asker.isSetUp) return true;
    // PostgreSQL enters its directory only after this open.
    const isPostgres = asker.database === 'PostgreSQL';
    const directory = isPostgres
      ? directoryOfProcess(asker.pid, dirname(open.path()))
      : asker.directory;
    const [key, volume] = [keyOf(directory), this.#volumeFinder()(directory)];
    if (key === undefined || volume === undefined) return true;
    const census = takeCensus();
    // Between two of its servers, nothing shows which directory another container's initdb has.
    const isSettingUp = census.servers.some(
      (one) => one.isSetUp && one.container === asker.container,
    );
    const mayHaveIt = isSettingUp || this.#owners.isOwner({ ...asker, directory });
    if (isPostgres && !mayHaveIt && this.#volumesSetUp(census.servers).includes(volume))
      return undefined;
    const { server: owner = asker, restsSinceMs } = this.#owners.settle(key, census, asker) ?? {};
    if (owner.container !== asker.container) {
      if (restsSinceMs !== undefined) return undefined;
      this.#end(asker, owner, volume);
      return false;
    }
    if (isPostgres) return true;
    // A Redis that has started beside this one has not read what this one saves now.
    for (const other of othersIn(key, owner, census)) this.#end(other, owner, volume);
    // The last save of its predecessor may have replaced the file that it is about to load.
    return !isDeleted(open.path());
  }

  #round(): number {
    try {
      const pids = processIds().map(Number);
      const isDue = performance.now() >= this.#lookAtMs;
      if (isDue) {
        this.#lookAtMs = performance.now() + LOOK_MS;
        this.#seen = [this.#seen[1], new Set(pids)];
        this.#keep();
      }
      const young = serverProcesses(pids.filter((pid) => !this.#seen[0].has(pid)));
      this.#followSetUps(young);
      if (isDue || this.#servers(young).some((one) => !this.#owners.isOwner(one))) this.#look();
    } catch (error) {
      this.#failed(error);
    }
    return performance.now() < this.#alertUntilMs ? ALERT.intervalMs : POLL_MS;
  }

  /** The servers of initdb are too short-lived to be found for sure, so its directory is searched for in its volumes. */
  #followSetUps(servers: readonly ServerProcess[]): void {
    for (const volume of this.#volumesSetUp(servers)) {
      if (this.#searched.has(volume)) continue;
      this.#searched.add(volume);
      void this.#search(volume) // the next round tries again
        .catch(() => {})
        .finally(() => this.#searched.delete(volume));
    }
  }

  /** The volumes of the containers in which one of these processes makes a new data directory. */
  #volumesSetUp(servers: readonly ServerProcess[]): string[] {
    const setUps = servers.filter(({ isSetUp }) => isSetUp);
    if (setUps.length === 0) return [];
    const volumeOf = this.#volumeFinder();
    return setUps.flatMap(({ pid }) => mountedBy(pid)).flatMap((one) => volumeOf(one) ?? []);
  }

  /** Marks the directories of servers that run, and ends a second one that no mark has stopped: a Redis without files opens none. */
  #look(): void {
    const census = takeCensus();
    const volumes = new Map(
      this.#servers(census.servers).map((one) => [keyOf(one.directory) ?? '', one.volume]),
    );
    const [marks, intruders] = [new Map<string, Promise<void>>(), new Set<number>()];
    for (const key of new Set([...volumes.keys(), ...this.#owners.keys()])) {
      const { server: owner, restsSinceMs } = this.#owners.settle(key, census) ?? {};
      const volume = volumes.get(key);
      if (owner === undefined || volume === undefined) continue;
      if (restsSinceMs !== undefined || keyOf(owner.directory) !== key) continue;
      for (const name of OPENED_FIRST[owner.database]) {
        const id = `${owner.pid} ${owner.startedAt} ${key} ${name}`;
        marks.set(id, this.#marks.get(id) ?? this.#markFor(owner, name, id));
      }
      // At the second look, since a server may only pass through, from the working directory of its image to its own.
      for (const other of othersIn(key, owner, census))
        if (this.#intruders.has(other.pid)) this.#end(other, owner, volume);
        else intruders.add(other.pid);
    }
    [this.#marks, this.#intruders] = [marks, intruders];
  }

  async #markFor({ pid }: ServerProcess, name: string, id: string): Promise<void> {
    const isSet = await this.#mark(`/proc/${pid}/cwd`, [name]).catch((error: unknown) =>
      this.#failed(error),
    );
    if (isSet !== true) this.#marks.delete(id);
  }

  /** The servers that work in a volume of this host. */
  #servers(servers: readonly ServerProcess[]): (ServerProcess & { readonly volume: string })[] {
    if (servers.length === 0) return [];
    const volumeOf = this.#volumeFinder();
    return servers.flatMap((server) => {
      const volume = server.isSetUp ? undefined : volumeOf(server.directory);
      return volume === undefined ? [] : [{ ...server, volume }];
    });
  }

  #volumeFinder(): (directory: DataDirectory | undefined) => string | undefined {
    const cluster = mountAt(this.#parts.root.path)?.device;
    const images = new Map(this.#parts.images().map(({ device, volume }) => [device, volume]));
    return (directory) => {
      if (directory === undefined) return undefined;
      const { device, path } = directory;
      return device === cluster ? path.split('/')[1] || undefined : images.get(device);
    };
  }

  #end(server: ServerProcess, owner: ServerProcess, volume: string): void {
    const [container, other] = [server, owner].map(({ pid }) =>
      containerOf(String(pid))?.slice(0, 12),
    );
    const who = other === undefined ? `process ${owner.pid}` : `container ${other}`;
    const message = secondServerText(server.database, volume, who);
    tellContainer(server, `holdfast: ${message}`);
    try {
      process.kill(server.pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
    this.#refusals.set(volume, { owner, atMs: Date.now() });
    const { database, pid } = server;
    this.#parts.log.warn({
      event: 'server.refused',
      volume,
      database,
      container,
      process: pid,
      message,
    });
  }

  #failed(error: unknown): undefined {
    const reason = String(error);
    if (reason !== this.#lastFailure && !this.#closed.signal.aborted)
      this.#parts.log.error({ event: 'server.unguarded', reason });
    this.#lastFailure = reason;
    return undefined;
  }
}

function takeCensus(): ServerCensus {
  const livesOn = (server: ServerProcess): boolean => eldersOf(server).length > 0;
  return { servers: serverProcesses(), nowMs: performance.now(), livesOn };
}

/** The servers of other containers than the owner's that work in a directory. */
function othersIn(key: string, owner: ServerProcess, { servers }: ServerCensus): ServerProcess[] {
  return servers.filter(
    (one) => !one.isSetUp && keyOf(one.directory) === key && one.container !== owner.container,
  );
}
