/**
 * Tells the GETATTR of a permission check from that of stat(2). The check needs only the owner and the mode.
 *
 * Kernels: all, because no GETATTR says what it is for.
 */
import { currentCallOf, type SystemCall } from './system-call.ts';

/** Calls that walk a path, and show their caller nothing of its directories. */
const SHOWING_NOTHING: ReadonlySet<SystemCall['name']> = new Set([
  'open',
  'openat',
  'mkdir',
  'mkdirat',
  'unlink',
  'unlinkat',
  'rename',
  'renameat',
  'renameat2',
]);

/** Whether a thread's GETATTR of a directory is sure to be for a permission check. False when the thread is not asleep yet, or not visible. */
export function isCheckingPermission(pid: number): boolean {
  const call = currentCallOf(pid);
  // A worker of io_uring shows the call of the thread that has made it, whatever it does.
  return typeof call === 'object' && !call.isOfWorker && SHOWING_NOTHING.has(call.name);
}
