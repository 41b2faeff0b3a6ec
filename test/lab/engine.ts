import { chmodSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { missingCapabilities } from './capabilities.ts';
import type { EnginePrograms } from './engine-programs.ts';
import { LabError } from './errors.ts';
import { launch, type RunOptions, type RunResult, run, waitFor } from './processes.ts';

/** systemd starts the engine after the units that ask to be before it. */
const BY_SYSTEMD = 'until [ -S /run/systemd/private ]; do sleep 0.05; done; systemctl start docker';

/** What a host's membership of the Swarm looks like from its own engine. */
export interface SwarmState {
  readonly isActive: boolean;
  readonly isManager: boolean;
}

/** The host on which it runs. */
interface EngineHost {
  readonly name: string;
  command(argv: readonly string[]): string[];
  exec(argv: readonly string[]): Promise<unknown>;
}

/** The Docker Engine of one host. */
export class Engine {
  /** The engine's socket on the machine, for clients outside the host. */
  readonly socket: string;
  readonly #host: EngineHost;
  readonly #dir: string;
  readonly #cgroupParent: string;
  readonly #programs: EnginePrograms;

  constructor(host: EngineHost, dir: string, cgroupParent: string, programs: EnginePrograms) {
    this.#programs = programs;
    this.#host = host;
    this.#dir = dir;
    this.#cgroupParent = cgroupParent;
    this.socket = join(dir, 'docker.sock');
  }

  /** Starts dockerd and waits until it answers. `settings` are more keys of its daemon.json, until it is started again. */
  async start(settings: object = {}): Promise<void> {
    rmSync(this.socket, { force: true });
    const config = join(this.#dir, 'daemon.json');
    writeFileSync(config, JSON.stringify({ ...this.#configuration(), ...settings }));
    const log = openSync(this.#log, 'a');
    const hasSystemd = existsSync(join(this.#dir, 'with-systemd'));
    const command = hasSystemd ? ['sh', '-c', BY_SYSTEMD] : ['dockerd', '--config-file', config];
    const child = launch(this.#host.command(command), ['ignore', log, log]);
    child.unref();
    await waitFor(
      `the engine of ${this.#host.name} to answer`,
      async () => {
        if ((child.exitCode ?? 0) !== 0)
          throw new LabError(`dockerd ended: ${this.log.slice(-2000)}`);
        return (
          existsSync(this.socket) && (await this.client(['version'], { check: false })).status === 0
        );
      },
      90_000,
    );
  }

  /** Ends dockerd (only it; with SIGKILL its containers run on for the moment) and waits for that. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    const script =
      'p=$(cat /run/docker.pid); kill "-$1" "$p"; while [ -d "/proc/$p" ]; do sleep 0.05; done';
    await this.#host.exec(['sh', '-c', script, 'stop', signal.slice(3)]);
  }

  /** Has the running engine ask these authorization plugins, until it is started again. */
  async authorizeBy(plugins: readonly string[]): Promise<void> {
    const configuration = { ...this.#configuration(), 'authorization-plugins': plugins };
    writeFileSync(join(this.#dir, 'daemon.json'), JSON.stringify(configuration));
    const reloads = (): number => this.log.split('Reloaded configuration').length;
    const before = reloads();
    await this.#host.exec(['sh', '-c', 'kill -HUP "$(cat /run/docker.pid)"']);
    await waitFor('the engine to read its configuration', async () => reloads() > before, 30_000);
  }

  /** Runs the Docker client against this engine. The classic builder is used: it needs no network. */
  client(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
    return run([this.#programs.client, '-H', `unix://${this.socket}`, ...args], {
      ...options,
      env: { ...process.env, DOCKER_BUILDKIT: '0', DOCKER_CONTEXT: '', ...options.env },
    });
  }

  /** The engine's log so far. */
  get log(): string {
    return existsSync(this.#log) ? readFileSync(this.#log, 'utf8') : '';
  }

  /** Milliseconds that its last start took for plugins, volumes and containers; then it waits for its Swarm. */
  get startMs(): number {
    const lines = this.log.split('\n');
    const timeOf = (message: string): number =>
      Date.parse(
        /time="([^"]+)"/.exec(lines.findLast((line) => line.includes(message)) ?? '')?.[1] ?? '',
      );
    return timeOf('Loading containers: done') - timeOf('msg="Starting up"');
  }

  /** What the running engine says about itself: the versions of `Engine`, `containerd` and its other parts, by name. */
  async versions(): Promise<Record<string, string>> {
    const { stdout } = await this.client(['version', '--format', '{{json .Server.Components}}']);
    const parts = JSON.parse(stdout) as { Name: string; Version: string }[];
    return Object.fromEntries(parts.map(({ Name, Version }) => [Name, Version]));
  }

  async swarmState(): Promise<SwarmState> {
    const format = '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}} {{.Swarm.Error}}';
    const { stdout } = await this.client(['info', '--format', format], { check: false });
    const [state, control, ...error] = stdout.trim().split(' ');
    return { isActive: state === 'active' && error.length === 0, isManager: control === 'true' };
  }

  get #log(): string {
    return join(this.#dir, 'dockerd.log');
  }

  #configuration(): object {
    return {
      hosts: ['unix:///run/docker.sock', `unix://${this.socket}`],
      'data-root': '/var/lib/docker',
      'exec-root': '/run/docker',
      pidfile: '/run/docker.pid',
      'cgroup-parent': this.#cgroupParent,
      'exec-opts': ['native.cgroupdriver=cgroupfs'],
      ...this.#runtime(),
    };
  }

  #runtime(): object {
    if (missingCapabilities().length === 0) return {};
    const path = join(this.#dir, 'runc');
    const wrapper = join(import.meta.dirname, 'runc', 'main.ts');
    writeFileSync(path, `#!/bin/sh\nexec '${process.execPath}' '${wrapper}' "$@"\n`);
    chmodSync(path, 0o755);
    return { runtimes: { trimmed: { path } }, 'default-runtime': 'trimmed' };
  }
}
