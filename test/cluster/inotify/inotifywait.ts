/** Runs inotifywait(1), and collects what it reports. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { relative } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';
import { procText } from '../../../packages/fuse-mount/src/device/caller.ts';
import { until } from '../../demo/local-cluster.ts';

const EVENTS = 'create,modify,close_write,attrib,move,delete,move_self,delete_self';

/** A watcher that ends with the test. */
export class Inotifywait {
  /** Such as 'CREATE,ISDIR a/b'. The watched path itself is '.'. */
  readonly events: string[] = [];
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess) {
    this.#child = child;
  }

  /** Watches a path and all below it. Resolves when the watches are set. `onEvent` gets the path of each event. */
  static async start(path: string, onEvent?: (name: string) => void): Promise<Inotifywait> {
    const child = spawn('inotifywait', ['-mr', '-e', EVENTS, '--format', '%e %w%f', path]);
    const watcher = new Inotifywait(child);
    onTestFinished(() => watcher.stop());
    createInterface(child.stdout).on('line', (line) => {
      const [, mask = '', at = ''] = /^(\S+) (.*)$/.exec(line) ?? [];
      const name = relative(path, at) || '.';
      watcher.events.push(`${mask.replace(',CLOSE', '')} ${name}`);
      onEvent?.(name);
    });
    let said = '';
    child.stderr.on('data', (bytes: Buffer) => (said += bytes.toString()));
    await until(
      `watches on ${path}`,
      () => said.includes('established') || child.exitCode !== null,
    );
    if (child.exitCode !== null) throw new Error(said);
    return watcher;
  }

  /** Waits for all these events, and takes those that have come. */
  async take(...wanted: readonly string[]): Promise<string[]> {
    const lacking = (): string[] => wanted.filter((one) => !this.events.includes(one));
    await until('events', () => lacking().length === 0).catch((cause: unknown) => {
      const got = this.events.slice(-20).join('; ');
      throw new Error(`no ${lacking().slice(0, 5).join('; ')} after: ${got}`, { cause });
    });
    return this.events.splice(0);
  }

  /** How many inodes it watches. */
  get watches(): number {
    const directory = `/proc/${this.#child.pid}/fdinfo`;
    const all = readdirSync(directory).map((name) =>
      procText(this.#child.pid ?? 0, `fdinfo/${name}`),
    );
    return all.join('').split('inotify wd:').length - 1;
  }

  stop(): void {
    this.#child.kill();
  }
}
