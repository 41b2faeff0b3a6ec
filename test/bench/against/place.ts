import { type ChildProcess, spawn } from 'node:child_process';
import {
  chmodSync,
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { command } from '../../applications/processes.ts';
import { until } from '../../demo/local-cluster.ts';

/** A file system that Holdfast is measured beside. */
export interface System {
  /** Its name, as people write it. */
  readonly title: string;
  /** Debian's packages, each with a program that it brings. */
  readonly packages: Readonly<Record<string, string>>;
  /** What a reader of its figures must know. */
  readonly remark?: string;
  /** Starts it; resolves with a directory on it. What goes on running does so in the place, which ends it. */
  readonly start: (place: MeasuredPlace) => Promise<string>;
  /** Mounts it as a second host would; resolves with the same directory there. */
  readonly mountAgain?: (place: MeasuredPlace) => Promise<string>;
  /** The ports of the servers that would be on other hosts than the mount. Without them, it cannot be measured on a slow link. */
  readonly remotePorts?: (place: MeasuredPlace) => Promise<readonly number[]>;
}

/** Addresses in the network of each place, for three hosts (RFC 5737: they are nobody's). */
export const ADDRESSES = ['192.0.2.1', '192.0.2.2', '192.0.2.3'] as const;

/** Seconds for one command: some wait for ever for a server that did not start. */
const COMMAND_S_MAX = 30;
/** Milliseconds for something to begin or to end. */
const WAIT_MS_MAX = 60_000;

/** A directory and a network for one system. All that runs in that network ends with the place. */
export class MeasuredPlace {
  readonly root = mkdtempSync('/var/tmp/holdfast-against-');
  readonly #mountPaths: string[] = [];
  readonly #logPath = join(this.root, 'log');
  readonly #stop: AbortSignal;
  /** Does nothing: the network lives as long as a process in it. */
  readonly #holder: ChildProcess;
  /** Never that of this process; empty before there is one, and after its end. */
  #network = '';

  /** The signal ends what waits here. */
  constructor(stop: AbortSignal) {
    this.#stop = stop;
    chmodSync(this.root, 0o755); // PostgreSQL runs as another user
    this.#holder = this.#spawn('unshare', ['--net', 'sleep', 'infinity']);
  }

  /** Makes the network. */
  async connect(): Promise<void> {
    const ours = networkOf(process.pid);
    await this.until('a network namespace', () => {
      if (this.#holder.exitCode !== null) throw new Error('no network namespace: run this as root');
      const network = networkOf(this.#holder.pid);
      // Until it has left ours: all that runs in the noted network is ended later.
      if (network === '' || network === ours) return false;
      this.#network = network;
      return true;
    });
    await this.run('ip', 'link', 'set', 'lo', 'up');
    for (const address of ADDRESSES) await this.run('ip', 'address', 'add', address, 'dev', 'lo');
  }

  /** Makes all traffic to these ports share one link of so many Mbit/s, and all traffic from them another. */
  async limit(ports: readonly number[], megabits: number): Promise<void> {
    const tc = (line: string): Promise<string> => this.run('tc', ...line.split(' '));
    // What no filter matches has no limit.
    await tc('qdisc add dev lo root handle 1: htb');
    for (const [link, side] of [
      ['1:2', 'dport'],
      ['1:3', 'sport'],
    ]) {
      await tc(
        `class add dev lo parent 1: classid ${link} htb rate ${megabits}mbit burst 256kb cburst 256kb`,
      );
      for (const port of ports)
        await tc(
          `filter add dev lo parent 1: protocol ip u32 match ip ${side} ${port} 0xffff flowid ${link}`,
        );
    }
    // That of Ethernet, so that headers take their usual part.
    await this.run('ip', 'link', 'set', 'lo', 'mtu', '1500');
  }

  /** Makes a directory in the place. */
  directory(name: string): string {
    const path = join(this.root, name);
    mkdirSync(path);
    return path;
  }

  /** Runs a command in the network to its end; resolves with its standard output. */
  run(file: string, ...args: readonly string[]): Promise<string> {
    return command('timeout', [String(COMMAND_S_MAX), ...this.#inside(file, args)]);
  }

  /** Starts a server in the network, which may put itself into the background. */
  start(file: string, ...args: readonly string[]): void {
    const [enter = '', ...rest] = this.#inside(file, args);
    this.#spawn(enter, rest);
  }

  /** Starts what mounts a file system; resolves with the directory `bench` on it, once it takes one. */
  async mount(mounter: (path: string) => readonly [string, ...string[]]): Promise<string> {
    const path = this.directory(`mnt${this.#mountPaths.length + 1}`);
    this.#mountPaths.push(path);
    this.start(...mounter(path));
    const directory = join(path, 'bench');
    await this.until('a mount that can be written', async () => {
      return isMounted(path) && (await this.succeeds('mkdir', '-p', directory));
    });
    return directory;
  }

  /** Whether a command ends well. */
  async succeeds(file: string, ...args: readonly string[]): Promise<boolean> {
    return this.run(file, ...args).then(
      () => true,
      () => false,
    );
  }

  /** Waits for a condition, for a minute at most. */
  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const check = (): boolean | Promise<boolean> => {
      this.#stop.throwIfAborted();
      return holds();
    };
    await until(what, check, WAIT_MS_MAX);
  }

  /** The last lines that its servers wrote. */
  lastWords(): string {
    return readFileSync(this.#logPath, 'utf8').trim().split('\n').slice(-5).join('\n');
  }

  /** Unmounts, ends every process in the network, and removes all files. */
  async close(): Promise<void> {
    for (const path of this.#mountPaths.filter(isMounted)) await command('umount', ['-l', path]);
    this.#holder.kill('SIGKILL');
    // SIGKILL, since nothing of it is kept; again, since one may have started another meanwhile.
    const allGone = (): boolean => {
      const pids = this.processes();
      for (const pid of pids) end(pid);
      return pids.length === 0;
    };
    await until('the end of all processes', allGone, WAIT_MS_MAX);
    this.#network = ''; // another network may get its name now
    rmSync(this.root, { recursive: true, force: true });
  }

  #inside(file: string, args: readonly string[]): string[] {
    return ['nsenter', `--net=/proc/${this.#holder.pid}/ns/net`, file, ...args];
  }

  /** In a session of its own, so that Ctrl-C does not end it before it is unmounted. */
  #spawn(file: string, args: readonly string[]): ChildProcess {
    const log = openSync(this.#logPath, 'a');
    try {
      return spawn(file, args, { detached: true, stdio: ['ignore', log, log] });
    } finally {
      closeSync(log);
    }
  }

  /** The ids of all processes in the network. */
  processes(): number[] {
    if (this.#network === '') return [];
    const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
    return pids.filter((pid) => networkOf(pid) === this.#network);
  }
}

function isMounted(path: string): boolean {
  return readFileSync('/proc/self/mounts', 'utf8').includes(` ${path} `);
}

/** Names the network namespace of a process; empty when the process is gone. */
function networkOf(pid: number | undefined): string {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`);
  } catch {
    return '';
  }
}

function end(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
