/** A real cluster, as its operator reaches it from the first host: commands, the admin API, the mount, and kill -9. */
import { type ChildProcess, execFile } from 'node:child_process';
import { cpSync, readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ShownVolume } from '@holdfast/api/shapes/volume';
import { type ReasonCode, type StatusReason, volumesOf } from '@holdfast/api/status/reason';
import { HoldfastError } from '@holdfast/protocol';
import type { ClusterStatus } from '../../packages/control/src/health/status.ts';
import { AttachingHost } from '../cluster/attaching-host.ts';
import { LoopDisk } from '../cluster/loop-disk.ts';
import { callAdmin } from '../demo/call-api.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, type LocalPeer, startLocalCluster } from '../demo/local-cluster.ts';
import { LOCKED_BUCKET_KEYS } from '../object-stores/locked-bucket.ts';
import { eventually, expectThat, Failure, Fault, PATIENCE_MS } from './fault.ts';
import { existing } from './model.ts';
import { PASSWORD } from './repository.ts';

/** Reasons of the status that the operator's own choices explain. */
const CHOSEN: readonly ReasonCode[] = [
  'peers.few',
  'copies.impossible',
  'class.missing',
  'backup.gone',
  'backup.overdue',
];

export class Site {
  /** For messages. */
  readonly name: string;
  readonly host: AttachingHost;
  readonly #cluster: LocalCluster;
  readonly #disks: LoopDisk[] = [];
  #command: ChildProcess | undefined;
  #hasWorker = false;
  #closing: Promise<void> | undefined;

  private constructor(name: string, cluster: LocalCluster) {
    this.name = name;
    this.#cluster = cluster;
    this.host = new AttachingHost(cluster.peer(0));
  }

  /** Only the first host has a mount and a volume driver. */
  static async start(name: string, peers: number): Promise<Site> {
    const site = new Site(name, await startLocalCluster({ peers, mounts: false, detached: true }));
    try {
      await site.host.start();
      if (peers >= 3) await site.#cluster.untilThreeMembers();
      return site;
    } catch (error) {
      await site.close();
      throw error;
    }
  }

  peer(name: string): LocalPeer {
    return existing(this.#cluster.peers.find((peer) => peer.name === name));
  }

  /** Runs a line as a shell would split it. Resolves to what it prints with `--json`, and throws Failure. */
  async holdfast<T>(line: string): Promise<T> {
    const { stdout } = await this.#run(`--json ${line}`);
    return JSON.parse(stdout || 'null') as T;
  }

  #run(line: string): Promise<Record<'stdout' | 'stderr', string>> {
    const words = Array.from(line.matchAll(/(?:'[^']*'|\S)+/g), ([word]) =>
      word.replaceAll("'", ''),
    );
    const args = ['--data', this.host.peer.dataDirectory, ...words];
    const env = { ...process.env, ...LOCKED_BUCKET_KEYS, HOLDFAST_BACKUP_PASSWORD: PASSWORD };
    const options = { env, timeout: PATIENCE_MS, killSignal: 'SIGABRT' } as const;
    return new Promise((resolve, reject) => {
      this.#command = execFile(LAUNCHER, args, options, (error, stdout, stderr) => {
        this.#command = undefined;
        if (error === null) return resolve({ stdout, stderr });
        if (error.signal === 'SIGKILL') return reject(new Failure({ code: 'KILLED', message: '' }));
        const said = /^\{"error":(.*)\}$/m.exec(stderr)?.[1];
        if (said !== undefined) return reject(new Failure(JSON.parse(said), Number(error.code)));
        const how = error.killed ? 'does not end' : 'ends without a documented error';
        reject(new Fault(`'holdfast ${line}' ${how}: ${stderr.slice(-500)}${stdout.slice(-500)}`));
      });
    });
  }

  /** Asks the admin API, which costs far less than a command. Throws Failure. */
  get<T>(path: string): Promise<T> {
    return callAdmin<T>(this.host.peer, 'GET', path).catch((error: unknown) => {
      throw error instanceof HoldfastError ? new Failure(error) : error;
    });
  }

  status(): Promise<ClusterStatus> {
    return this.get('/v1/status');
  }

  volumes(): Promise<readonly ShownVolume[]> {
    return eventually('a list of volumes that a quorum confirms', async () => {
      const list = await this.get<{ volumes: ShownVolume[]; isCurrent: boolean }>('/v1/volumes');
      return list.isCurrent && list.volumes;
    });
  }

  async volume(name: string): Promise<ShownVolume> {
    return (await this.get<{ volume: ShownVolume }>(`/v1/volumes/${name}`)).volume;
  }

  async #reason(code: ReasonCode, volume?: string): Promise<StatusReason | undefined> {
    const { reasons, reminders } = await this.status();
    return [...reasons, ...reminders].find(
      (one) => one.code === code && (volume === undefined || volumesOf(one).includes(volume)),
    );
  }

  untilReason(code: ReasonCode, volume?: string): Promise<StatusReason> {
    return eventually(`${code} in the status`, () => this.#reason(code, volume));
  }

  async untilNoReason(code: ReasonCode, volume?: string): Promise<void> {
    await eventually(`the end of ${code}`, async () => !(await this.#reason(code, volume)));
  }

  /** Resolves when the status finds nothing wrong. */
  async untilWhole(): Promise<void> {
    await eventually('a healthy status', async (tell) => {
      const { reasons } = await this.status();
      const open = reasons.filter(({ code }) => !CHOSEN.includes(code));
      tell(open.map(({ code, message }) => `${code}: ${message}`).join('; '));
      return open.length === 0;
    });
  }

  /** Runs the command of a reason that begins with these words, exactly as it is printed. */
  async follow<T>({ code, command = '', message, fix }: StatusReason, words: string): Promise<T> {
    const quoted = Array.from(
      `${message} ${fix}`.matchAll(/'(holdfast [^']+)'/g),
      ([, one]) => one,
    );
    const printed = [command, ...quoted].find((one) => one?.startsWith(`holdfast ${words}`));
    expectThat(printed, `${code} does not advise '${words}': ${message}; ${fix}`);
    return this.holdfast<T>(printed.replace('holdfast ', '')).catch((error: unknown) => {
      if (error instanceof Failure) error.message += ` (after the advice '${printed}' of ${code})`;
      throw error;
    });
  }

  /** The worker runs meanwhile. */
  async withWorker<T>(work: () => Promise<T>): Promise<T> {
    await this.restartWorker();
    try {
      return await work();
    } finally {
      this.#hasWorker = false;
      await this.host.peer.killBackupWorker();
    }
  }

  async restartWorker(): Promise<void> {
    this.#hasWorker = true;
    await this.host.peer.killBackupWorker();
    // The work for which it ran may have ended meanwhile.
    if (this.#hasWorker) this.host.peer.startBackupWorker();
  }

  /** Resolves when the command that runs, if any, has loaded its code and opened a connection. */
  async untilCommandConnects(): Promise<void> {
    while (this.#command !== undefined && !hasSocket(this.#command)) await sleep(2);
  }

  /** Answers whether one was running. */
  killCommand(): boolean {
    return this.#command?.kill('SIGKILL') ?? false;
  }

  /** Kills `mount`, `driver` or a host's peer, and resolves when it is back. `it` is the command, or else the worker. */
  async restart(victim: string): Promise<void> {
    if (victim === 'it') {
      if (!this.killCommand() && this.#hasWorker) await this.restartWorker();
    } else if (victim === 'mount') {
      const pid = await this.host.peer.mountDaemonPid();
      process.kill(pid, 'SIGKILL');
      await eventually('the mount', async () => (await this.host.peer.mountDaemonPid()) !== pid);
    } else if (victim === 'driver') {
      await this.host.stopDriver('SIGKILL');
      await this.host.startDriver();
    } else await this.restartPeer(victim);
  }

  async restartPeer(name: string): Promise<void> {
    const peer = this.peer(name);
    await peer.killNode();
    peer.startNode();
    await peer.ready();
  }

  /** A new peer joins with the token that `node replace` prints. */
  async replace(name: string): Promise<void> {
    const { stdout } = await this.#run(`node replace ${name} --no-wait`);
    this.#cluster.token = existing(/holdfast join (\S+)/.exec(stdout)?.[1]);
    await this.#cluster.addPeer();
  }

  async addDisk(name: string): Promise<void> {
    const disk = new LoopDisk(join(this.#cluster.root, `${name}-hdd`), '2G');
    this.#disks.push(disk);
    await this.peer(name).holdfast('disk', 'add', disk.path, '--class', 'hdd');
  }

  /** Copies the logs of all its processes into a directory. */
  saveLogs(directory: string): void {
    if (this.#closing !== undefined) return;
    for (const { name } of this.#cluster.peers) {
      const home = join(this.#cluster.root, name);
      for (const log of readdirSync(home).filter((file) => file.endsWith('.log')))
        cpSync(join(home, log), join(directory, `${this.name}-${name}-${log}`));
    }
  }

  /** Ends its processes, and removes its data. It may be called again. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.killCommand();
    await this.host.peer.killBackupWorker();
    // After a fault the peer may not answer. The rest must go all the same.
    for (const { name, attachedTo } of await this.volumes().catch(() => []))
      if (attachedTo.length > 0)
        await this.holdfast(`volume detach --force ${name}`).catch(() => {});
    await this.host.close();
    await Promise.all(this.#cluster.peers.map((peer) => peer.killNode()));
    for (const disk of this.#disks) disk.unmount();
    await this.#cluster.close();
  }
}

/** Beside its standard streams. */
function hasSocket({ pid }: ChildProcess): boolean {
  try {
    return readdirSync(`/proc/${pid}/fd`).some(
      (fd) => Number(fd) > 2 && readlinkSync(`/proc/${pid}/fd/${fd}`).startsWith('socket:'),
    );
  } catch {
    return false; // it has just closed that file, or has ended
  }
}
