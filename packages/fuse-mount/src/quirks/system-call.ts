/** Finds out from /proc in which system call a thread waits, since a request does not say. See proc_pid_syscall(5). */
import { setTimeout as sleep } from 'node:timers/promises';
import { procText } from '../device/caller.ts';
import { runnableTicksOf } from '../device/thread-state.ts';

/** By their numbers in asm/unistd_64.h and asm-generic/unistd.h. */
const NAMES_BY_PROCESSOR = {
  x64: {
    0: 'read',
    2: 'open',
    17: 'pread',
    19: 'readv',
    80: 'chdir',
    82: 'rename',
    83: 'mkdir',
    87: 'unlink',
    161: 'chroot',
    165: 'mount',
    254: 'inotify_add_watch',
    257: 'openat',
    258: 'mkdirat',
    263: 'unlinkat',
    264: 'renameat',
    295: 'preadv',
    316: 'renameat2',
    327: 'preadv2',
    328: 'pwritev2',
    426: 'io_uring_enter',
    428: 'open_tree',
    429: 'move_mount',
    437: 'openat2',
  },
  arm64: {
    27: 'inotify_add_watch',
    34: 'mkdirat',
    35: 'unlinkat',
    38: 'renameat',
    40: 'mount',
    49: 'chdir',
    51: 'chroot',
    56: 'openat',
    63: 'read',
    65: 'readv',
    67: 'pread',
    69: 'preadv',
    276: 'renameat2',
    286: 'preadv2',
    287: 'pwritev2',
    426: 'io_uring_enter',
    428: 'open_tree',
    429: 'move_mount',
    437: 'openat2',
  },
} as const;

type Names = (typeof NAMES_BY_PROCESSOR)['x64'];
const NAMES: Readonly<Record<number, Names[keyof Names]>> =
  process.arch === 'x64' || process.arch === 'arm64' ? NAMES_BY_PROCESSOR[process.arch] : {};

/** Ticks of processor time after which a thread is known not to wait. It may be charged one on its way to sleep. */
const MOVED_ON_TICKS = 2;

/** A call that the mount knows of. */
export interface SystemCall {
  readonly name: Names[keyof Names];
  /** Its six arguments. Those beyond 2^53, such as -1, are rounded. */
  readonly values: readonly number[];
  /** The thread runs only in the kernel: it has no program counter (`copy_thread`). */
  readonly isOfWorker: boolean;
}

/** The call in which a thread sleeps now. Undefined for other calls, and when the thread is not visible from here. */
export function currentCallOf(pid: number): SystemCall | 'running' | undefined {
  const line = pid === 0 ? '' : procText(pid, 'syscall');
  if (line.startsWith('running')) return 'running';
  const [call, ...values] = line.split(' ').map(Number);
  const name = values.length === 0 ? undefined : NAMES[call ?? -1];
  return name && { name, values, isOfWorker: values.at(-1) === 0 };
}

/** Like {@link currentCallOf}, but waits for a thread that has sent its request and is not asleep yet. */
export async function waitingCallOf(pid: number): Promise<SystemCall | undefined> {
  let firstTicks: number | undefined;
  for (;;) {
    const call = currentCallOf(pid);
    if (call !== 'running') return call;
    const ticks = runnableTicksOf(pid);
    firstTicks ??= ticks;
    // Its request was asynchronous.
    if (ticks !== undefined && ticks - (firstTicks ?? ticks) >= MOVED_ON_TICKS) return undefined;
    await sleep(ticks === undefined ? 0 : 1);
  }
}
