/**
 * Recognizes, from /proc, the two cases in which the kernel's asynchronous I/O (io_uring(7), io_submit(2)) would do harm:
 * docs/decisions/0022-asynchronous-io.md.
 *
 * Kernels: both cases were seen on Linux 7.3, and the workarounds run on all. {@link RingPollers} matters mainly from Linux 6.6
 * on: before that, every file that can be mapped goes through the page cache anyway.
 */
import { opendirSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { procText } from '../device/caller.ts';
import { runnableTicksOf } from '../device/thread-state.ts';

/** How many of a process's oldest threads are searched for a polling thread. libuv starts it before any other. */
const THREADS_MAX = 4;
/** Callers that are remembered; then all are forgotten. */
const CALLERS_MAX = 1_024;
/** Milliseconds for which a caller is remembered: its pid may go to another one. */
const KNOWN_MS = 1_000;
/** How often a thread that has sent its request but is not asleep yet is polled, at intervals of a millisecond. */
const POLLS_MAX = 1_000;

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
 * Whether a thread that sets a file's size is inside a write, which means that the kernel is undoing a failed write. The
 * request is the same as that of ftruncate(2), so only proc_pid_stack(5) shows the difference. False when that cannot be read.
 */
export async function isUndoingWrite(pid: number): Promise<boolean> {
  let stack = procText(pid, 'stack');
  for (let tries = 0; tries < POLLS_MAX && !stack.includes('fuse_do_setattr'); tries++) {
    const isAsleep = runnableTicksOf(pid) === undefined;
    if (!isAsleep) await sleep(1);
    stack = procText(pid, 'stack');
    if (isAsleep) break;
  }
  return stack.includes('fuse_direct_IO');
}
