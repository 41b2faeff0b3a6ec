/** Starts the processes of `holdfast run`, starts again what ends, and tells the peer how they are. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { logOutput, type Rounds, Workers } from '@holdfast/runtime';
import { isAtWork } from './at-work.ts';
import { PartHealth } from './part-health.ts';
import { readPartLog } from './part-log.ts';
import type { PartProbe } from './part-probes.ts';
import { SUPERVISOR_VARIABLE } from './stop-signal.ts';

/** Milliseconds before a part that ended is started again: at first, and at most. */
const RESTART_MS_MIN = 200;
const RESTART_MS_MAX = 10_000;
/** Milliseconds of running after which the next restart is quick again. */
const STABLE_MS = 30_000;
/** Milliseconds that a part gets to end by itself before it is killed. */
const STOP_MS_MAX = 20_000;
/** Milliseconds between two probes of a part that is up, of one that is not or has just ended, and for the answer. */
const CALM_PROBE_MS = 5_000;
const PROBE_EVERY_MS = 1_000;
const PROBE_MS_MAX = 5_000;
/** Milliseconds between two questions whether a part is needed yet. */
const NEEDED_EVERY_MS = 5_000;

/** One supervised process. */
export interface Part {
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  /** It is not started before this resolves to true. Must not reject. */
  readonly isNeeded?: () => Promise<boolean>;
  /** Asks whether it works. Only parts that have one are in the report of the host's parts. */
  readonly probe?: PartProbe;
  /** Whether it is sent that report, at its start and at each change (see part-reports.ts). */
  readonly receivesReports?: boolean;
  /** Milliseconds that it gets to end before it is killed; 20 s by default. */
  readonly stopMs?: number;
  /** Milliseconds until it is hurried; half of that by default. */
  readonly hurryMs?: number;
  /** Sent when the part still runs then. It tells the part to stop waiting for others, and to end in order. */
  readonly hurry?: NodeJS.Signals;
  /** Has it read the host's identity again, if only by ending it. */
  readonly reload?: NodeJS.Signals;
  /**
   * Ends the processes that a killed part has left, at the stop and before the next part's turn. It bounds its time
   * itself; `hurry` aborts when the signal above is due. Not called when the part took so long that it had to be killed.
   */
  readonly endOrphans?: (hurry: AbortSignal) => Promise<void>;
}

type Report = (event: string, fields: Record<string, unknown>) => void;

interface Supervised {
  readonly part: Part;
  readonly health: PartHealth;
  probes?: Rounds;
  child: ChildProcess | undefined;
  ended: Promise<void>;
}

/** Runs parts as processes of their own, starts again what ends, and stops all in reverse order. */
export class Supervisor {
  readonly #report: Report;
  readonly #running: Supervised[] = [];
  readonly #stop = new AbortController();
  readonly #workers: Workers;
  readonly #output = logOutput(process.stderr);
  /** The last report that was sent, as JSON. */
  #published = '';

  constructor(report: Report, workers = new Workers()) {
    this.#workers = workers;
    this.#report = report;
  }

  /** Starts a part and keeps it running. */
  start(part: Part): void {
    const health = new PartHealth(part.name, performance.now());
    const entry: Supervised = { part, health, child: undefined, ended: Promise.resolve() };
    this.#running.push(entry);
    entry.ended = this.#keep(entry);
    if (part.probe !== undefined) this.#watch(entry, part.probe);
  }

  #watch(entry: Supervised, probe: PartProbe): void {
    const { health } = entry;
    entry.probes = this.#workers.add('part-probes', PROBE_EVERY_MS, async () => {
      health.asked(performance.now() - PROBE_EVERY_MS);
      const problem = await probe(AbortSignal.timeout(PROBE_MS_MAX)).catch(String);
      health.probed(problem, performance.now());
      this.#publish();
      return health.isCalm ? CALM_PROBE_MS : PROBE_EVERY_MS;
    });
    this.#publish();
    entry.probes.start();
  }

  /** Sends the report if it has changed. A peer that misses it has ended, and its successor is sent one. */
  #publish(): void {
    const parts = this.#running.filter(({ part }) => part.probe).map(({ health }) => health.report);
    const text = JSON.stringify(parts);
    if (text === this.#published) return;
    this.#published = text;
    for (const { child } of this.#running) if (child?.connected) child.send(parts, () => {});
  }

  /** Kills a part that no longer answers; it is started again like any that ends. */
  replace(name: string): void {
    this.#report('part.stuck', { part: name });
    this.#childOf(name)?.kill('SIGKILL');
  }

  /** Sends each part its {@link Part.reload}, unless they are being stopped. */
  reload(): void {
    if (this.#stop.signal.aborted) return;
    for (const { part, child } of this.#running) if (part.reload) child?.kill(part.reload);
  }

  /** Whether a part is {@link isAtWork}. */
  isBusy(name: string): boolean {
    const pid = this.#childOf(name)?.pid;
    return pid === undefined || isAtWork(pid);
  }

  #childOf(name: string): ChildProcess | undefined {
    return this.#running.find(({ part }) => part.name === name)?.child;
  }

  async #keep(entry: Supervised): Promise<void> {
    if (entry.part.isNeeded) await this.#untilNeeded(entry.part.isNeeded);
    let pauseMs = RESTART_MS_MIN;
    while (!this.#stop.signal.aborted) {
      const started = performance.now();
      // spawn throws some errors instead of emitting them, ENOMEM among them.
      const how = await this.#runOnce(entry).catch((error: Error) => error.message);
      if (this.#stop.signal.aborted) return;
      if (performance.now() - started > STABLE_MS) pauseMs = RESTART_MS_MIN;
      entry.health.ended(`it ended with ${how}`, performance.now());
      entry.probes?.wake(PROBE_EVERY_MS);
      this.#report('part.ended', { part: entry.part.name, how, restartMs: pauseMs });
      await this.#pause(pauseMs);
      pauseMs = Math.min(pauseMs * 2, RESTART_MS_MAX);
    }
  }

  /** Also resolves at the stop, which waits for no answer. */
  async #untilNeeded(isNeeded: () => Promise<boolean>): Promise<void> {
    const { signal } = this.#stop;
    const ask = async (): Promise<void> => {
      while (!signal.aborted && !(await isNeeded())) await this.#pause(NEEDED_EVERY_MS);
    };
    await Promise.race([ask(), once(signal, 'abort')]);
  }

  #runOnce(entry: Supervised): Promise<string> {
    const { part } = entry;
    return new Promise((resolve) => {
      const child = spawn(part.command, part.args, {
        stdio: ['ignore', 'inherit', 'pipe', part.receivesReports ? 'ipc' : 'ignore'],
        env: { ...process.env, [SUPERVISOR_VARIABLE]: String(process.pid) },
      });
      entry.child = child;
      this.#report('part.started', { part: part.name, pid: child.pid });
      child.on('error', (error) => resolve(error.message));
      if (child.stderr) this.#forwardLog(entry, child.stderr as Socket);
      if (part.receivesReports) {
        this.#published = '';
        this.#publish();
      }
      child.on('exit', (status, signal) => {
        entry.child = undefined;
        resolve(signal ?? `status ${status}`);
      });
    });
  }

  /** The log of a part passes through this process, which learns its last error there, and gives plain text the common format. */
  #forwardLog(supervised: Supervised, stderr: Socket): void {
    const { part, health } = supervised;
    // Processes that the part leaves behind must not keep this one from ending.
    stderr.unref();
    readPartLog(stderr, {
      onEntry: (entry, line) => {
        health.logged(entry, performance.now());
        if (!health.isCalm) supervised.probes?.wake(PROBE_EVERY_MS);
        this.#output.write(`${line}\n`);
      },
      onText: (message) => {
        health.printed(message, performance.now());
        this.#report('part.printed', { part: part.name, message });
      },
    });
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const signal = this.#stop.signal;
      const timer = setTimeout(done, ms);
      function done(): void {
        clearTimeout(timer);
        signal.removeEventListener('abort', done);
        resolve();
      }
      signal.addEventListener('abort', done, { once: true });
    });
  }

  /** Stops the parts, last started first, each before the next; kills what does not end in time. */
  async stop(): Promise<void> {
    this.#stop.abort();
    // A second Ctrl-C or kill would end this process alone, and leave the parts running.
    const passOver = (): void => {};
    process.on('SIGINT', passOver).on('SIGTERM', passOver);
    for (const entry of [...this.#running].reverse()) {
      const { child, part } = entry;
      const { stopMs = STOP_MS_MAX, hurryMs = stopMs / 2 } = part;
      child?.kill('SIGTERM');
      let isOverdue = false;
      const timer = setTimeout(() => {
        isOverdue = true;
        child?.kill('SIGKILL');
      }, stopMs);
      const hurry = new AbortController();
      const hurrying = setTimeout(() => {
        if (part.hurry) child?.kill(part.hurry);
        hurry.abort();
      }, hurryMs);
      await entry.ended;
      clearTimeout(timer);
      if (!isOverdue) await this.#endOrphans(part, hurry.signal);
      clearTimeout(hurrying);
    }
    await Promise.all(this.#running.map(async ({ probes }) => probes?.stop()));
    process.off('SIGTERM', passOver);
  }

  /** A failure is reported: the other parts have to be stopped all the same. */
  async #endOrphans(part: Part, hurry: AbortSignal): Promise<void> {
    try {
      await part.endOrphans?.(hurry);
    } catch (error) {
      this.#report('part.stop-failed', { part: part.name, reason: String(error) });
    }
  }
}
