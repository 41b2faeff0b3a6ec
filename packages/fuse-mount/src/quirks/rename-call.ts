/**
 * Finds out from /proc which names a program asked to rename, for moved-names.ts and moved-directories.ts.
 *
 * Kernels: all, because no LOOKUP says what it is for. The system call numbers are those of x64 and arm64.
 */
import { readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { RENAME_FLAG } from '../kernel/flags.ts';

/** Positions among the arguments of a system call. */
interface Layout {
  readonly from: number;
  readonly to: number;
  readonly flags?: number;
}

const RENAME: Layout = { from: 0, to: 1 };
const RENAMEAT: Layout = { from: 1, to: 3 };
const RENAMEAT2: Layout = { from: 1, to: 3, flags: 4 };

/** By the numbers of the calls: asm/unistd_64.h, asm-generic/unistd.h. */
const LAYOUTS: Readonly<Record<string, Readonly<Record<number, Layout>>>> = {
  x64: { 82: RENAME, 264: RENAMEAT, 316: RENAMEAT2 },
  arm64: { 38: RENAMEAT, 276: RENAMEAT2 },
};

/** PATH_MAX of linux/limits.h. */
const PATH_BYTES_MAX = 4096;
/** How often a thread that has sent its request but is not asleep yet is polled, at intervals of a millisecond. */
const POLLS_MAX = 100;

/** The arguments of a rename. Paths are as the program gave them, in latin1. */
export interface RenameCall {
  readonly from: string;
  readonly to: string;
  readonly isExchange: boolean;
}

/** Whether a thread is asleep in a rename. False when it is not visible from here: its id is 0, or of another pid namespace. */
export function isRenaming(pid: number): boolean {
  return typeof renameArgumentsOf(pid) === 'object';
}

/** The rename in which a thread is waiting for a reply. Undefined if it is in another call, or is not visible from here. */
export async function renameCallOf(pid: number): Promise<RenameCall | undefined> {
  let call = renameArgumentsOf(pid);
  for (let poll = 1; call === 'running' && poll < POLLS_MAX; poll += 1) {
    await sleep(1);
    call = renameArgumentsOf(pid);
  }
  if (typeof call !== 'object') return undefined;
  try {
    // Not synchronously: the memory may be a mapping of a file on this very mount.
    await using memory = await open(`/proc/${pid}/mem`, 'r');
    const pathAt = async (position: number): Promise<string> => {
      const buffer = Buffer.allocUnsafe(PATH_BYTES_MAX);
      const { bytesRead } = await memory.read({ buffer, position });
      return buffer.toString('latin1', 0, buffer.subarray(0, bytesRead).indexOf(0));
    };
    const [from, to] = await Promise.all([pathAt(call.from), pathAt(call.to)]);
    return { from, to, isExchange: call.isExchange };
  } catch {
    return undefined;
  }
}

/** The addresses of both paths in the thread's memory (proc_pid_syscall(5)). */
function renameArgumentsOf(
  pid: number,
): { from: number; to: number; isExchange: boolean } | 'running' | undefined {
  if (pid === 0) return undefined;
  let line: string;
  try {
    line = readFileSync(`/proc/${pid}/syscall`, 'latin1');
  } catch {
    return undefined;
  }
  if (line.startsWith('running')) return 'running';
  const [call = -1, ...values] = line.split(' ').map(Number);
  const layout = LAYOUTS[process.arch]?.[call];
  if (layout === undefined) return undefined;
  const flags = layout.flags === undefined ? 0 : (values[layout.flags] ?? 0);
  const isExchange = (flags & RENAME_FLAG.exchange) !== 0;
  return { from: values[layout.from] ?? 0, to: values[layout.to] ?? 0, isExchange };
}
