/**
 * Recognizes, from /proc, the two cases in which the kernel's asynchronous I/O (io_uring(7), io_submit(2)) would do harm:
 * docs/decisions/0022-asynchronous-io.md.
 */
import { opendirSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { procText } from '../device/caller.ts';
import { runnableTicksOf } from '../device/thread-state.ts';

/** The oldest threads of a process, among which a polling one is looked for: libuv starts it before any other. */
const THREADS_MAX = 4;
/** Callers that are remembered; then all are forgotten. */
const CALLERS_MAX = 1_024;
/** Milliseconds for which a caller is remembered: its pid may go to another one. */
const KNOWN_MS = 1_000;
/** Looks, a millisecond apart, at a thread that has sent its request and is not asleep yet. */
const LOOKS_MAX = 1_000;

/** Knows which programs have a kernel thread that polls an io_uring (IORING_SETUP_SQPOLL), as all do that use libuv 1.45 to 1.48. */
export class RingPollers {
  readonly #known = new Map<number, { threads: number; polls: boolean; atMs: number }>();

  /** Whether the process of this thread has one. False when it is not visible from here. */
  has(pid: number): boolean {
    const threads = threadCountOf(pid);
    if (threads < 2) return false;
    const atMs = performance.now();
    const known = this.#known.get(pid);
    if (known?.threads === threads && atMs - known.atMs < KNOWN_MS) return known.polls;
    const polls = oldestThreadsOf(pid).some((id) => procText(id, 'comm').startsWith('iou-sqp-'));
    if (this.#known.size >= CALLERS_MAX) this.#known.clear();
    this.#known.set(pid, { threads, polls, atMs });
    return polls;
  }
}

function threadCountOf(pid: number): number {
  try {
    // A directory has two links, and one for each directory in it.
    return (statSync(`/proc/${pid}/task`, { throwIfNoEntry: false })?.nlink ?? 2) - 2;
  } catch {
    return 0;
  }
}

function oldestThreadsOf(pid: number): number[] {
  try {
    const threads = opendirSync(`/proc/${pid}/task`, { bufferSize: THREADS_MAX });
    try {
      return Array.from({ length: THREADS_MAX }, () => Number(threads.readSync()?.name ?? 0));
    } finally {
      threads.closeSync();
    }
  } catch {
    return [];
  }
}

/**
 * Whether a thread that waits for a file's new size is in a write. Then it is the kernel that asks, after the write has failed.
 * The request is the same as that of ftruncate(2), so only proc_pid_stack(5) tells. False when that cannot be read.
 */
export async function isUndoingWrite(pid: number): Promise<boolean> {
  let stack = procText(pid, 'stack');
  for (let looks = 0; looks < LOOKS_MAX && !stack.includes('fuse_do_setattr'); looks++) {
    const isAsleep = runnableTicksOf(pid) === undefined;
    if (!isAsleep) await sleep(1);
    stack = procText(pid, 'stack');
    if (isAsleep) break;
  }
  return stack.includes('fuse_direct_IO');
}
