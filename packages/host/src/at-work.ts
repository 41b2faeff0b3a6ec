/** Tells a process that is slow from one that stalls. */
import { readdirSync, readFileSync } from 'node:fs';

/**
 * Whether any thread of a process computes, or waits for a processor or a disk (states R and D of proc_pid_stat(5)).
 * True, too, when that cannot be seen.
 */
export function isAtWork(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).some((thread) => {
      const line = readFileSync(`/proc/${pid}/task/${thread}/stat`, 'latin1');
      return ['R', 'D'].includes(line.charAt(line.lastIndexOf(') ') + 2));
    });
  } catch {
    return true; // it is ending, or one of its threads
  }
}
