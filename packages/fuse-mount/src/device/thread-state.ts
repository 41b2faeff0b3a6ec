import { readFileSync } from 'node:fs';

/** Positions of `utime` and `stime` among the fields that follow the program's name: proc_pid_stat(5). */
const USER_TIME_AT = 11;
const SYSTEM_TIME_AT = 12;

/**
 * The processor time that a thread has had, in ticks of 10 ms, if it runs or waits for a processor. Undefined when it sleeps, is
 * stopped, or has ended.
 */
export function runnableTicksOf(pid: number): number | undefined {
  let line: string;
  try {
    line = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'latin1');
  } catch {
    return undefined;
  }
  const fields = line.slice(line.lastIndexOf(') ') + 2).split(' ');
  if (fields[0] !== 'R') return undefined;
  return Number(fields[USER_TIME_AT]) + Number(fields[SYSTEM_TIME_AT]);
}
