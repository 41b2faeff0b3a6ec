/** Starts a process for each volume that the volume driver wants to have filled. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { LAUNCHER } from './launcher.ts';

/** Milliseconds after a process has ended before another is started for the same volume. */
const AGAIN_MS = 5_000;

/** Starts them, at most one for each volume on this host. */
export class FillProcesses {
  readonly #dataDirectory: string;
  readonly #engineSocket: string;
  readonly #running = new Map<string, ChildProcess>();
  /** When the last one ended, on the clock of `performance`. */
  readonly #endedAtMs = new Map<string, number>();

  /** `engineSocket`: where Docker's engine answers, '' for none. */
  constructor(dataDirectory: string, engineSocket: string) {
    this.#dataDirectory = dataDirectory;
    this.#engineSocket = engineSocket;
  }

  /** Starts one, unless one runs here or has just ended. */
  start(volume: string): void {
    const endedAtMs = this.#endedAtMs.get(volume) ?? Number.NEGATIVE_INFINITY;
    if (this.#running.has(volume) || performance.now() - endedAtMs < AGAIN_MS) return;
    const engine = ['--engine', this.#engineSocket];
    const args = ['--data', this.#dataDirectory, 'volume', 'fill', volume, ...engine];
    const ended = (): void => {
      this.#running.delete(volume);
      this.#endedAtMs.set(volume, performance.now());
    };
    try {
      const child = spawn(LAUNCHER, args, { stdio: ['ignore', 'ignore', 'inherit'] });
      this.#running.set(volume, child);
      child.once('error', ended);
      child.once('exit', ended);
    } catch {
      // spawn throws some errors instead of emitting them, ENOMEM among them.
      ended();
    }
  }

  /** Asks those that run to give their work back, and waits until they have. */
  async close(): Promise<void> {
    const all = [...this.#running.values()];
    const ends = all.map((child) => once(child, 'exit'));
    for (const child of all) child.kill('SIGTERM');
    await Promise.all(ends);
  }
}
