/** A cluster of real processes on this machine, in a temporary place: for the demo, the benchmark and tests. */

import { type ChildProcess, type ExecException, execFile, spawn } from 'node:child_process';
import {
  chmodSync,
  createWriteStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { EXIT } from '../../packages/cli/src/failures.ts';
import type { ClusterStatus } from '../../packages/control/src/health/status.ts';
import { mountsDirectory } from '../../packages/host/src/mounts/mount-target.ts';
import { joinAddress } from '../../packages/rpc/src/addresses.ts';
import { freePorts, PORTS_PER_PEER } from '../../packages/rpc/src/testing/free-ports.ts';
import { callAdmin } from './call-api.ts';
import { LAUNCHER } from './launcher.ts';
import { metricAt } from './metric.ts';

const run = promisify(execFile);
/**
 * Milliseconds for what must come to come: only a test that fails waits for so long, and a busy machine is
 * no failure. Below the time of a test and of its preparation, so that it is told what did not come.
 */
const READY_MS_MAX = 240_000;
/** Milliseconds for a process to end by itself: it promises to within 20 s. */
const STOP_MS_MAX = 45_000;
/** Milliseconds between two questions whether something holds. */
const POLL_MS = 50;
const POLL_MS_MAX = 500;

export interface LocalClusterOptions {
  readonly peers: number;
  /** Of all peers; 127.0.0.1 by default. */
  readonly address?: string;
  /** Of the peers in their order; by default each is a zone of its own. */
  readonly zones?: readonly string[];
  /** The name of the peer that joins as a witness, such as 'h3'. */
  readonly witness?: string;
  /** Told what is going on, a line each. */
  readonly report?: (line: string) => void;
  /** Parent of the temporary directory; /var/tmp by default since /tmp may be memory. */
  readonly parent?: string;
  /** Whether each peer gets a mount; true by default. */
  readonly mounts?: boolean;
  /** Whether peers find each other by kad-dht as well, which takes time to start; false by default. */
  readonly discovery?: boolean;
  /** Whether Ctrl-C spares its processes, for a caller that then closes it; false by default. */
  readonly detached?: boolean;
  /** Shortens the leases of mounts that have ended, and the grace period of freed chunks, by this factor; 1 by default. */
  readonly timeScale?: number;
}

/** What all peers of a cluster have in common. */
type PeerOptions = Pick<LocalClusterOptions, 'discovery' | 'detached' | 'timeScale'>;

/** One peer: its data directory, its processes and its mount. */
export class LocalPeer {
  readonly name: string;
  readonly dataDirectory: string;
  readonly mountPath: string;
  readonly port: number;
  /** Put before each of its commands, to run them in another network for example. */
  through: readonly string[] = [];
  readonly #logPath: string;
  readonly #options: PeerOptions;
  #node: ChildProcess | undefined;
  #mount: ChildProcess | undefined;
  #backupWorker: ChildProcess | undefined;
  #dashboard: ChildProcess | undefined;

  /** `dataDirectory`: that of another peer, which runs; this one is but a mount more. */
  constructor(
    root: string,
    index: number,
    o: PeerOptions & { port: number; dataDirectory?: string },
  ) {
    this.name = `h${index}`;
    this.port = o.port;
    this.#options = o;
    this.dataDirectory = o.dataDirectory ?? join(root, this.name, 'data');
    this.mountPath = join(root, this.name, 'mnt');
    this.#logPath = join(root, this.name);
    mkdirSync(this.dataDirectory, { recursive: true });
    mkdirSync(this.mountPath, { recursive: true });
  }

  /** Runs a holdfast command on this peer; resolves with its standard output. */
  async holdfast(...args: readonly string[]): Promise<string> {
    try {
      const { stdout } = await run(...this.#commandLine(args));
      return stdout;
    } catch (error) {
      const {
        code,
        stdout = '',
        stderr,
      } = error as ExecException & Partial<Record<'stdout' | 'stderr', string>>;
      // The status of a cluster in trouble is an answer like any other.
      if (code === EXIT.unhealthy) return stdout;
      throw new Error(`holdfast ${args.join(' ')} on ${this.name}: ${stderr ?? String(error)}`, {
        cause: error,
      });
    }
  }

  /** What `holdfast --json status` prints, for a small part of the processor time. */
  status(): Promise<ClusterStatus> {
    return callAdmin({ dataDirectory: this.dataDirectory }, 'GET', '/v1/status');
  }

  /** Starts the storage peer, with variables of its own such as HOLDFAST_PORT. */
  startNode(environment: Readonly<Record<string, string>> = {}): void {
    const { discovery, timeScale } = this.#options;
    this.#node = this.#spawn('node', ['node'], {
      ...(!discovery && { HOLDFAST_DISCOVERY: 'false' }),
      ...(timeScale !== undefined && { HOLDFAST_TEST_TIME_SCALE: String(timeScale) }),
      ...environment,
    });
  }

  /** Process id of the storage peer. */
  get nodePid(): number | undefined {
    return this.#node?.pid;
  }

  /** kill -9 of the storage peer; resolves when it is gone. */
  async killNode(): Promise<void> {
    await end(this.#node, 'SIGKILL');
    this.#node = undefined;
  }

  /** Starts keeper and mount daemon, with options of its own; resolves when the namespace shows. */
  async startMount(...options: readonly string[]): Promise<void> {
    const args = ['mount', this.mountPath, '--foreground', ...options];
    const child = this.#spawn('mount', args);
    this.#mount = child;
    await until(`the mount of ${this.name}`, () => {
      if (child.exitCode !== null)
        throw new Error(`mounting on ${this.name} failed:\n${this.log('mount')}`);
      return isMounted(this.mountPath);
    });
  }

  /** Where keeper and daemon of the mount keep their state. */
  get mountState(): string {
    return join(mountsDirectory(), this.mountPath.slice(1).replaceAll(/[^A-Za-z0-9.-]/g, '_'));
  }

  /** Process id of the mount's keeper. */
  get keeperPid(): number {
    return Number(readFileSync(join(this.mountState, 'keeper.pid'), 'utf8'));
  }

  /** Process id of the mount daemon that serves now. */
  async mountDaemonPid(): Promise<number> {
    const path = join(this.mountState, 'daemon.pid');
    let pid = 0;
    await until('the mount daemon', () => {
      pid = existsSync(path) ? Number(readFileSync(path, 'utf8')) : 0;
      return pid > 0 && existsSync(`/proc/${pid}`);
    });
    return pid;
  }

  /** Starts the part that makes scheduled backups. It stops with the peer. */
  startBackupWorker(): void {
    this.#backupWorker = this.#spawn('backup-worker', ['backup', 'worker']);
  }

  /** kill -9 of the worker; resolves when it is gone. */
  async killBackupWorker(): Promise<void> {
    await end(this.#backupWorker, 'SIGKILL');
  }

  /** Starts the dashboard, on the loopback only. It stops with the peer. */
  startDashboard(...options: readonly string[]): void {
    this.#dashboard = this.#spawn('dashboard', ['ui', 'serve', '--ui-bind=127.0.0.1', ...options]);
  }

  /** The link that `holdfast ui` prints with these options, once the dashboard has started. */
  async dashboardLink(...options: readonly string[]): Promise<string> {
    await until(`the dashboard of ${this.name}`, () =>
      existsSync(join(this.dataDirectory, 'ui.sock')),
    );
    return (await this.holdfast('ui', ...options)).trim();
  }

  /** kill -9 of the dashboard; resolves when it is gone. */
  async killDashboard(): Promise<void> {
    await end(this.#dashboard, 'SIGKILL');
  }

  /** Stops mount and peer in order. */
  async stop(): Promise<void> {
    await this.stopMount();
    await this.stopNode();
  }

  /** Unmounts. */
  async stopMount(): Promise<void> {
    await end(this.#mount, 'SIGTERM');
    this.#mount = undefined;
  }

  /** What a power cut does to the mount: its processes end, and all that they had noted is gone. */
  async loseMount(): Promise<void> {
    const daemon = await this.mountDaemonPid();
    process.kill(this.keeperPid, 'SIGKILL');
    process.kill(daemon, 'SIGKILL');
    await end(this.#mount, 'SIGKILL');
    this.#mount = undefined;
    // A thread of the killed daemon may wait for a page that a program has locked, and so keep the connection alive. -f ends it.
    await run('umount', ['-f', '-l', '-c', this.mountPath]);
    rmSync(this.mountState, { recursive: true });
  }

  /** Stops the storage peer in order. */
  async stopNode(): Promise<void> {
    await end(this.#dashboard, 'SIGTERM');
    await end(this.#backupWorker, 'SIGTERM');
    await end(this.#node, 'SIGTERM');
    this.#node = undefined;
  }

  /** Resolves when the peer says that it is ready. */
  async ready(): Promise<void> {
    await until(`peer ${this.name}`, async () => {
      if (this.#node?.exitCode != null)
        throw new Error(`peer ${this.name} ended:\n${this.log('node')}`);
      return this.isReady();
    });
  }

  async isReady(): Promise<boolean> {
    try {
      const response = await fetch(`http://127.0.0.1:${this.port + 4}/readyz`, {
        signal: AbortSignal.timeout(10_000),
      });
      return response.ok;
    } catch {
      return false;
    }
  }

  /** Sum of the samples of a metric of the peer; 0 when there are none. */
  metric(name: string): Promise<number> {
    return metricAt(join(this.dataDirectory, 'admin.sock'), name);
  }

  /** The same of the mount daemon. */
  mountMetric(name: string): Promise<number> {
    return metricAt(join(this.mountState, 'metrics.sock'), name);
  }

  /** The last lines of a part's log. */
  log(part: 'node' | 'mount' | 'backup-worker'): string {
    const path = join(this.#logPath, `${part}.log`);
    return existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(-30).join('\n') : '';
  }

  #commandLine(args: readonly string[]): [string, string[]] {
    const [command, ...rest] = [...this.through, LAUNCHER, '--data', this.dataDirectory];
    return [command, [...rest, ...args]];
  }

  #spawn(part: string, args: readonly string[], environment = {}): ChildProcess {
    const child = spawn(...this.#commandLine(args), {
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: this.#options.detached ?? false,
      env: { ...process.env, ...environment },
    });
    const log = createWriteStream(join(this.#logPath, `${part}.log`), { flags: 'a' });
    child.stdout.pipe(log, { end: false });
    child.stderr.pipe(log, { end: false });
    child.on('close', () => log.end());
    return child;
  }
}

/** The whole cluster. */
export class LocalCluster {
  readonly root: string;
  readonly peers: LocalPeer[] = [];
  token = '';
  readonly #report: (line: string) => void;
  readonly #address: string;
  readonly #zones: readonly string[];
  readonly #witness: string | undefined;
  readonly #mounts: boolean;
  readonly #peerOptions: PeerOptions;

  constructor(root: string, options: LocalClusterOptions) {
    this.root = root;
    this.#zones = options.zones ?? [];
    this.#witness = options.witness;
    this.#address = options.address ?? '127.0.0.1';
    this.#peerOptions = options;
    this.#report = options.report ?? (() => {});
    this.#mounts = options.mounts ?? true;
  }

  /** Adds one more peer (the first begins the cluster) and waits until it is ready. */
  async addPeer(): Promise<LocalPeer> {
    const peer = await this.#enroll();
    await this.#start(peer);
    return peer;
  }

  /** Adds peers up to this number: they join in turn, which numbers them, and start at once. */
  async grow(peers: number): Promise<void> {
    if (this.peers.length === 0 && peers > 0) await this.addPeer();
    const others: LocalPeer[] = [];
    while (this.peers.length < peers) others.push(await this.#enroll());
    const starts = others.map((peer) => this.#start(peer));
    // When one fails, the others are closed as well: not while they are on their way.
    await Promise.allSettled(starts);
    await Promise.all(starts);
  }

  /** Makes a peer a member. */
  async #enroll(): Promise<LocalPeer> {
    const port = await freePorts();
    const options = { ...this.#peerOptions, port };
    const peer = new LocalPeer(this.root, this.peers.length + 1, options);
    const first = this.peers[0];
    if (first === undefined) {
      const made = JSON.parse(await peer.holdfast('--json', 'init', ...this.#placeOf(peer))) as {
        tokens: { node: string };
      };
      this.token = made.tokens.node;
    } else await this.#join(peer, first);
    this.peers.push(peer);
    return peer;
  }

  async #join(peer: LocalPeer, by: LocalPeer): Promise<void> {
    const other = joinAddress(this.#address, by.port);
    const flags = peer.name === this.#witness ? ['--witness'] : [];
    await peer.holdfast('join', this.token, '--peer', other, ...this.#placeOf(peer), ...flags);
  }

  /** What a peer says of itself when it becomes a member. */
  #placeOf({ name, port }: LocalPeer): readonly string[] {
    const zone = this.#zones[Number(name.slice(1)) - 1];
    const place = ['--name', name, '--address', this.#address, '--port', String(port)];
    return zone === undefined ? place : [...place, '--zone', zone];
  }

  /** What a host does whose data is lost: it joins again under its name, with an empty data directory. */
  async rejoin(peer: LocalPeer): Promise<void> {
    await peer.stop();
    for (const name of readdirSync(peer.dataDirectory))
      rmSync(join(peer.dataDirectory, name), { recursive: true });
    await this.joinAgain(peer);
    await this.#start(peer);
  }

  /** Only the `holdfast join` of that. */
  async joinAgain(peer: LocalPeer): Promise<void> {
    const other = this.peers.find((one) => one !== peer) ?? peer;
    // The others first have to notice that the old one is down.
    await until(`${peer.name} may join again`, async () => {
      try {
        await this.#join(peer, other);
        return true;
      } catch (error) {
        if (/try again in some seconds/.test(String(error))) return false;
        throw error;
      }
    });
  }

  async #start(peer: LocalPeer): Promise<void> {
    peer.startNode();
    await peer.ready();
    this.#report(
      `peer ${peer.name} runs (ports ${peer.port} to ${peer.port + PORTS_PER_PEER - 1}, data in ${peer.dataDirectory})`,
    );
    if (!this.#mounts) return;
    await peer.startMount();
    this.#report(`mount of ${peer.name}: ${peer.mountPath}`);
  }

  /** The peer with this index, counted from 0. */
  peer(index: number): LocalPeer {
    const peer = this.peers[index];
    if (peer === undefined) throw new Error(`no peer ${index}`);
    return peer;
  }

  /** Makes a volume, with options of `volume create`, and answers its path on a peer's mount. */
  async volume(name: string, peer = 0, ...options: readonly string[]): Promise<string> {
    await this.peer(0).holdfast('volume', 'create', name, ...options);
    return join(this.peer(peer).mountPath, name);
  }

  /** Whether every peer is up and every copy in its place. */
  async settled(): Promise<boolean> {
    const status = await this.peer(this.peers.length - 1).status();
    return status.health === 'ok' && status.partitions.moving === 0;
  }

  /** Resolves when it is {@link settled}. Fails with what `holdfast status` says. */
  async untilSettled(): Promise<void> {
    try {
      await until('every copy in its place', () => this.settled());
    } catch (cause) {
      throw new Error(await this.peer(this.peers.length - 1).holdfast('status', '--verbose'), {
        cause,
      });
    }
  }

  /** Resolves when the peers have shared out their partitions and shards, which keeps them busy. Unlike {@link untilSettled}, it takes two peers too. */
  untilFormed(): Promise<void> {
    return until('the cluster has formed', async () => {
      const { shards, partitions, nodes } = await this.peer(0).status();
      const isUp = nodes.every(({ state, epoch }) => state === 'up' && epoch !== undefined);
      return isUp && partitions.moving === 0 && shards.every(({ leader }) => leader !== 0);
    });
  }

  /** Resolves when each shard has three members at least. Before that, a peer that dies may take the quorum with it. */
  untilThreeMembers(): Promise<void> {
    return until('three members of each shard', async () => {
      const { shards } = await this.peer(0).status();
      return shards.every(({ members }) => members.length >= 3);
    });
  }

  /** Sum of a metric over all peers. */
  async metric(name: string): Promise<number> {
    const values = await Promise.all(this.peers.map((peer) => peer.metric(name)));
    return values.reduce((sum, value) => sum + value, 0);
  }

  /** The peer that leads a volume's metadata. */
  async leaderOf(volume: string): Promise<LocalPeer> {
    const text = await this.peer(0).holdfast('--json', 'volume', 'ls');
    const volumes = JSON.parse(text) as { name: string; shard: number }[];
    return this.leaderOfShard(volumes.find(({ name }) => name === volume)?.shard ?? -1);
  }

  /** The peer that leads a shard, once there is one; 0 is that of the cluster itself. */
  async leaderOfShard(shard: number): Promise<LocalPeer> {
    let found: LocalPeer | undefined;
    await until(`a leader of shard ${shard}`, async () => {
      const { shards, nodes } = await this.peer(0).status();
      const leader = shards.find((other) => other.shard === shard)?.leader;
      // A peer that joined again has another number, and its name.
      const name = nodes.find(({ number }) => number === leader)?.name;
      found = this.peers.find((peer) => peer.name === name);
      return found !== undefined;
    });
    return found as LocalPeer;
  }

  /** Stops every process in order. */
  async stop(): Promise<void> {
    // Mounts first, while there is a quorum to end their sessions with.
    await Promise.all(this.peers.map((peer) => peer.stopMount()));
    await Promise.all(this.peers.map((peer) => peer.stopNode()));
  }

  /** Stops every process, unmounts, removes the temporary place. */
  async close(): Promise<void> {
    await this.stop();
    for (const peer of this.peers) {
      if (isMounted(peer.mountPath)) await run('umount', ['-l', peer.mountPath]);
    }
    rmSync(this.root, { recursive: true, force: true });
  }
}

/** Starts a cluster of peers on the loopback. */
export async function startLocalCluster(options: LocalClusterOptions): Promise<LocalCluster> {
  const root = mkdtempSync(join(options.parent ?? '/var/tmp', 'holdfast-'));
  chmodSync(root, 0o755); // other users may use the mounts
  const cluster = new LocalCluster(root, options);
  try {
    await cluster.grow(options.peers);
    return cluster;
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

/** Whether a FUSE file system is mounted at a path. */
function isMounted(path: string): boolean {
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .some((line) => line.split(' ')[1] === path && (line.split(' ')[2] ?? '').startsWith('fuse'));
}

/** Polls a condition of another process until it holds; fails after four minutes, naming it. */
export async function until(
  what: string,
  holds: () => boolean | Promise<boolean>,
  limitMs = READY_MS_MAX,
): Promise<void> {
  const deadline = performance.now() + limitMs;
  for (;;) {
    const askedMs = performance.now();
    if (await holds()) return;
    const nowMs = performance.now();
    if (nowMs > deadline) throw new Error(`${what}: not within ${limitMs / 1000} s`);
    // Several times as long as the question took, or asking would keep a core busy.
    const pauseMs = Math.min(Math.max(POLL_MS, 8 * (nowMs - askedMs)), POLL_MS_MAX);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

async function end(child: ChildProcess | undefined, signal: NodeJS.Signals): Promise<void> {
  if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
  await new Promise<void>((resolve) => {
    const late = setTimeout(() => {
      process.stderr.write(`process ${child.pid} ignores ${signal}: ${whereItIs(child.pid)}\n`);
      child.kill('SIGKILL');
    }, STOP_MS_MAX);
    child.once('exit', () => {
      clearTimeout(late);
      resolve();
    });
    child.kill(signal);
  });
}

/** What the kernel says of a process that does not end. */
function whereItIs(pid: number | undefined): string {
  try {
    const threads = readdirSync(`/proc/${pid}/task`);
    return threads
      .map((thread) => readFileSync(`/proc/${pid}/task/${thread}/stack`, 'utf8').split('\n')[0])
      .join('; ');
  } catch (error) {
    return String(error);
  }
}
