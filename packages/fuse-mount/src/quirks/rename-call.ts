/**
 * Finds out from /proc which names a program asked to rename, for moved-names.ts and moved-directories.ts.
 *
 * Kernels: all, because no LOOKUP says what it is for.
 */
import { RENAME_FLAG } from '../kernel/flags.ts';
import { memoryOf } from './caller-memory.ts';
import { currentCallOf, type SystemCall, waitingCallOf } from './system-call.ts';

/** Positions among the arguments of a system call. */
interface Layout {
  readonly from: number;
  readonly to: number;
  readonly flags?: number;
}

const LAYOUTS: Partial<Record<SystemCall['name'], Layout>> = {
  rename: { from: 0, to: 1 },
  renameat: { from: 1, to: 3 },
  renameat2: { from: 1, to: 3, flags: 4 },
};

/** PATH_MAX of linux/limits.h. */
const PATH_BYTES_MAX = 4096;

/** The arguments of a rename. Paths are as the program gave them, in latin1. */
export interface RenameCall {
  readonly from: string;
  readonly to: string;
  readonly isExchange: boolean;
}

/** Whether a thread is asleep in a rename. False when it is not visible from here: its id is 0, or of another pid namespace. */
export function isRenaming(pid: number): boolean {
  const call = currentCallOf(pid);
  return typeof call === 'object' && call.name in LAYOUTS;
}

/** The rename in which a thread is waiting for a reply. Undefined if it is in another call, or is not visible from here. */
export async function renameCallOf(pid: number): Promise<RenameCall | undefined> {
  const call = await waitingCallOf(pid);
  const layout = call && LAYOUTS[call.name];
  if (call === undefined || layout === undefined) return undefined;
  const pathAt = async (position: number): Promise<string | undefined> => {
    const bytes = await memoryOf(pid, call.values[position] ?? 0, PATH_BYTES_MAX);
    return bytes.length === 0 ? undefined : bytes.toString('latin1', 0, bytes.indexOf(0));
  };
  const [from, to] = await Promise.all([pathAt(layout.from), pathAt(layout.to)]);
  if (from === undefined || to === undefined) return undefined;
  const flags = layout.flags === undefined ? 0 : (call.values[layout.flags] ?? 0);
  return { from, to, isExchange: (flags & RENAME_FLAG.exchange) !== 0 };
}
