/** Tells from a thread's system call what it wants with a name or an inode. */
import { O_PATH } from '@holdfast/linux/open-at';
import { procText } from '../device/caller.ts';
import { currentCallOf, type SystemCall, waitingCallOf } from '../quirks/system-call.ts';

/** After these, a name may be in use without an open file. The flags of openat2(2) are not among its arguments. */
const HOLDING: ReadonlySet<SystemCall['name']> = new Set([
  'chdir',
  'chroot',
  'mount',
  'move_mount',
  'open_tree',
  'openat2',
]);

/** Whether a thread that waits for a lookup may mount on the name, or keep it as a directory or by O_PATH. True if it is not visible. */
export async function mayHoldName(pid: number): Promise<boolean> {
  const call = await waitingCallOf(pid);
  if (call === undefined) return procText(pid, 'syscall') === '';
  const flags = { open: call.values[1], openat: call.values[2] }[call.name as string] ?? 0;
  return HOLDING.has(call.name) || (flags & O_PATH) !== 0;
}

/** Whether a thread waits in inotify_add_watch(2). Undefined if it has not fallen asleep yet. */
export function isAddingWatch(pid: number): boolean | undefined {
  const call = currentCallOf(pid);
  return call === 'running' ? undefined : call?.name === 'inotify_add_watch';
}
