/** Runs the replayer, and knows those of earlier daemons. */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { HoldfastError } from '@holdfast/protocol';
import { procText } from '../../device/caller.ts';
import { REPLAYER_TITLE, type ReplayerAnswer, type ReplayerCall } from './calls.ts';

const PROGRAM = fileURLToPath(new URL('./replayer.main.ts', import.meta.url));

/** What {@link ReplayerProcess} works with. */
export interface ReplayerProcessOptions {
  readonly mountpoint: string;
  /** major:minor */
  readonly device: string;
  /** What an earlier daemon has passed to `keep`. */
  readonly earlier: readonly number[];
  /** Must keep these pids for the next daemon, or throw: that one would carry out their requests. */
  readonly keep: (pids: readonly number[]) => void;
}

/** One replayer, started at the first call. `Context` is what the daemon needs to answer the requests of a call. */
export class ReplayerProcess<Context> {
  readonly #options: ReplayerProcessOptions;
  /** Replayers that were killed. One lives on until its request is answered. */
  readonly #former: Set<number>;
  #child: ChildProcessByStdio<Writable, Readable, null> | undefined;
  #answer: PromiseWithResolvers<ReplayerAnswer> | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #context: Context | undefined;
  #isClosed = false;

  constructor(options: ReplayerProcessOptions) {
    this.#options = options;
    this.#former = new Set(options.earlier.filter(isReplayer));
  }

  /** Of the call under way. */
  get context(): Context | undefined {
    return this.#context;
  }

  /** Whether a thread is the replayer, or one that has been given up. */
  roleOf(pid: number): 'present' | 'former' | undefined {
    if (pid === this.#child?.pid) return 'present';
    if (!this.#former.has(pid)) return undefined;
    if (isReplayer(pid)) return 'former';
    this.#former.delete(pid);
    return undefined;
  }

  /** Makes a call after all earlier ones. Throws ENOTSUP if the replayer cannot work here, and INTERNAL if it ends. */
  call(call: ReplayerCall, context?: Context): Promise<ReplayerAnswer> {
    const answer = this.#queue.then(() => this.#send(call, context));
    this.#queue = answer.catch(() => {});
    return answer;
  }

  /** Ends the replayer. The next call starts another. */
  stop(): void {
    const child = this.#child;
    this.#child = undefined;
    if (child?.pid !== undefined) this.#former.add(child.pid);
    child?.kill('SIGKILL');
    this.#answer?.reject(new HoldfastError('INTERNAL', 'the replayer of inotify has ended'));
  }

  /** Ends it for good. */
  close(): void {
    this.#isClosed = true;
    this.stop();
  }

  async #send(call: ReplayerCall, context: Context | undefined): Promise<ReplayerAnswer> {
    if (this.#isClosed) throw new HoldfastError('SHUTTING_DOWN');
    const child = this.#child ?? this.#start();
    this.#context = context;
    this.#answer = Promise.withResolvers();
    child.stdin.write(`${JSON.stringify(call)}\n`);
    try {
      const answer = await this.#answer.promise;
      if (answer.failure === undefined) return answer;
      throw new HoldfastError(
        'ENOTSUP',
        `inotify cannot show other hosts' changes: ${answer.failure}`,
      );
    } finally {
      this.#answer = undefined;
      this.#context = undefined;
    }
  }

  #start(): ChildProcessByStdio<Writable, Readable, null> {
    const { mountpoint, device, keep } = this.#options;
    const child = spawn(process.execPath, [PROGRAM, mountpoint, device], {
      cwd: '/',
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const ended = (): void => {
      if (this.#child === child) this.stop();
    };
    child.on('error', ended).on('exit', ended);
    child.stdin.on('error', ended);
    createInterface(child.stdout).on('line', (line) => {
      if (this.#child === child) this.#answer?.resolve(JSON.parse(line) as ReplayerAnswer);
    });
    this.#child = child;
    for (const pid of this.#former) if (!isReplayer(pid)) this.#former.delete(pid);
    try {
      keep([...this.#former, child.pid ?? 0]);
    } catch (error) {
      this.stop();
      throw error;
    }
    return child;
  }
}

function isReplayer(pid: number): boolean {
  return procText(pid, 'comm') === `${REPLAYER_TITLE}\n`;
}
