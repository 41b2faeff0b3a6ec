/** Finds out which names a program asked to rename, from /proc. */
import { readFileSync } from 'node:fs';
import { RENAME_FLAG } from '../kernel/flags.ts';

/** Numbers of rename(2), renameat(2) and renameat2(2): asm/unistd_64.h, asm-generic/unistd.h. */
const CALLS: Readonly<Record<string, { readonly plain: readonly number[]; readonly at2: number }>> =
  {
    x64: { plain: [82, 264], at2: 316 },
    arm64: { plain: [38], at2: 276 },
  };

/** Place of the flags among the arguments of renameat2(2). */
const FLAGS_AT = 4;

/**
 * What a thread that waits for an answer does to names (proc_pid_syscall(5)). Undefined: no rename, or the
 * thread is not visible from here, because its id is 0 or of another pid namespace. 'unknown': it is not asleep yet.
 */
export function renameCallOf(pid: number): 'rename' | 'exchange' | 'unknown' | undefined {
  const calls = CALLS[process.arch];
  if (pid === 0 || calls === undefined) return undefined;
  let line: string;
  try {
    line = readFileSync(`/proc/${pid}/syscall`, 'latin1');
  } catch {
    return undefined;
  }
  if (line.startsWith('running')) return 'unknown';
  const [call, ...values] = line.split(' ').map(Number);
  if (call === undefined) return undefined;
  if (call !== calls.at2) return calls.plain.includes(call) ? 'rename' : undefined;
  return ((values[FLAGS_AT] ?? 0) & RENAME_FLAG.exchange) === 0 ? 'rename' : 'exchange';
}
