/** Runs commands before and after a snapshot, such as those that make a database hold still. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError } from '@holdfast/protocol';

/** Milliseconds that a command which was told to end has before it is killed. */
const END_MS = 2_000;
/** Milliseconds between two looks whether it has ended. */
const LOOK_MS = 50;

/** What is run by `sh -c` on this host; its output goes to standard error. */
export interface SurroundingCommands {
  readonly pre?: string;
  readonly post?: string;
  /** Milliseconds that each may take. */
  readonly waitMs: number;
  /** Variables that they get beside those of this process. */
  readonly environment: Readonly<Record<string, string>>;
  /** Ends the first command, and keeps the step from being taken. */
  readonly signal: AbortSignal;
}

/**
 * Takes the step between the two commands. It is not taken when the first fails, lasts too long or is
 * stopped; the second runs in any case, also when this process is killed, so it must do no harm where the
 * first did nothing, nor a second time. Throws what went wrong first; CONFLICT for a command.
 */
export async function surrounded<T>(
  commands: SurroundingCommands,
  step: () => Promise<T>,
): Promise<T> {
  const { pre, post, signal } = commands;
  const guard = post === undefined ? undefined : await Guard.start(post, commands);
  const before = async (): Promise<T> => {
    if (pre !== undefined) await runCommand('--pre', pre, commands, guard);
    signal.throwIfAborted();
    return step();
  };
  const [outcome] = await Promise.allSettled([before()]);
  const [after] = await Promise.allSettled([
    post === undefined ? undefined : runPost(post, commands),
  ]);
  await guard?.dismiss();
  if (outcome.status === 'fulfilled' && after.status === 'fulfilled') return outcome.value;
  if (outcome.status === 'fulfilled')
    throw failed(`the snapshot is taken, but ${wordsOf((after as PromiseRejectedResult).reason)}`);
  if (after.status === 'fulfilled') throw outcome.reason;
  throw failed(`${wordsOf(outcome.reason)}; and then ${wordsOf(after.reason)}`);
}

/** A command may fail only because its output is lost: Ctrl-C also ends the `tee` that reads it. Then it runs again, without any. */
async function runPost(post: string, commands: SurroundingCommands): Promise<void> {
  // Whoever stops us now waits for it: a database that was told to hold still must be let go.
  const never = { ...commands, signal: new AbortController().signal };
  try {
    await runCommand('--post', post, never);
  } catch (error) {
    if (takesOutput()) throw error;
    await runCommand('--post', `exec >/dev/null 2>&1; ${post}`, never);
  }
}

/** Whether standard error can be written. Of a pipe, only a write tells. */
function takesOutput(): boolean {
  try {
    writeSync(2, '\n');
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EAGAIN';
  }
}

/** What it says to the guard when nothing is left to do. */
const DISMISSED = 'done';
/**
 * Its arguments: the second command, and how many looks the first may last. Other lines that it reads have the first
 * command's process while that runs, and its group (negative) once that is told to end. Of a parent that dies it reads
 * nothing more. `kill -0` also finds a process that has ended, until somebody buries it. The last line does as
 * {@link runPost}.
 */
const GUARD = `
first= looks=$2
while read -r said; do [ "$said" != ${DISMISSED} ] || exit 0; first=$said; done
case $first in -*) kill -9 "$first" 2>/dev/null; first= ;; esac
while [ -n "$first" ] && kill -0 "$first" 2>/dev/null && ! grep -qs '^State:.Z' "/proc/$first/status"; do
  [ $((looks -= 1)) -ge 0 ] || { kill -9 "-$first" 2>/dev/null; break; }
  sleep ${LOOK_MS / 1_000}
done
/bin/sh -c "$1" || (echo) || exec /bin/sh -c "$1" >/dev/null 2>&1`;

/** A process that runs the second command if this one is killed before it has. */
class Guard {
  readonly #process: ChildProcess;

  private constructor(child: ChildProcess) {
    this.#process = child;
  }

  /** Rejects when there can be no process. */
  static async start(
    post: string,
    { environment, waitMs }: Pick<SurroundingCommands, 'environment' | 'waitMs'>,
  ): Promise<Guard> {
    const looks = String(Math.ceil(waitMs / LOOK_MS));
    const child = spawn('/bin/sh', ['-c', GUARD, 'holdfast-post', post, looks], {
      stdio: ['pipe', 2, 2],
      env: { ...process.env, ...environment },
      detached: true, // what is said to the group of this process is not said to it
    });
    child.stdin?.on('error', () => {}); // killed: then there is no guard any more
    await once(child, 'spawn');
    return new Guard(child);
  }

  /** Tells the process of the first command, or that there is none any more. The second must not run before its end. */
  waitFor(pid: number | undefined): void {
    this.#process.stdin?.write(`${pid ?? ''}\n`);
  }

  /** Tells that the first command is being ended. Should this process die, as at a second Ctrl-C, the guard kills the group. */
  endsGroup(pid: number | undefined): void {
    if (pid !== undefined) this.#process.stdin?.write(`-${pid}\n`);
  }

  /** Resolves when it has ended without doing anything. */
  async dismiss(): Promise<void> {
    const child = this.#process;
    if (child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, 'exit');
    child.stdin?.end(`${DISMISSED}\n`);
    await ended;
  }
}

function wordsOf(reason: unknown): string {
  return reason instanceof Error ? reason.message : String(reason);
}

function failed(message: string): HoldfastError {
  return new HoldfastError('CONFLICT', message);
}

async function runCommand(
  option: string,
  text: string,
  { waitMs, environment, signal }: SurroundingCommands,
  guard?: Guard,
): Promise<void> {
  signal.throwIfAborted();
  const child = spawn('/bin/sh', ['-c', text], {
    stdio: ['ignore', 2, 2],
    env: { ...process.env, ...environment },
    detached: true, // a group of its own, which can be ended whole
  });
  guard?.waitFor(child.pid);
  const ended = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(waitMs)]);
  let ending = Promise.resolve();
  const end = (): void => {
    guard?.endsGroup(child.pid);
    ending = endGroup(child);
  };
  limit.addEventListener('abort', end, { once: true });
  try {
    const [status, killer] = await ended;
    if (signal.aborted) throw signal.reason;
    if (limit.aborted) throw failed(`the command of ${option} took more than ${waitMs / 1_000} s`);
    if (status !== 0)
      throw failed(
        `the command of ${option} ended with ${status === null ? killer : `status ${status}`}`,
      );
  } finally {
    limit.removeEventListener('abort', end);
    await ending;
    guard?.waitFor(undefined);
  }
}

/** Resolves when all of it has ended or is killed: the shell may end before what it has started. */
async function endGroup({ pid }: ChildProcess): Promise<void> {
  if (pid === undefined) return;
  const tell = (signal: NodeJS.Signals | 0): boolean => {
    try {
      return process.kill(-pid, signal);
    } catch {
      return false; // all of it has ended
    }
  };
  tell('SIGTERM');
  for (let waitedMs = 0; waitedMs < END_MS && tell(0); waitedMs += LOOK_MS) await sleep(LOOK_MS);
  tell('SIGKILL');
}
