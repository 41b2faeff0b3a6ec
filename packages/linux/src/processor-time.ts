/** Reads the processor time of other processes. */
import { libc } from './libc.ts';

const cClockTime = libc.func('int clock_gettime(int clock, _Out_ uint8_t *time)');

/** CPUCLOCK_SCHED of linux/posix-timers.h. */
const SCHEDULER_CLOCK = 2;
const time = Buffer.alloc(16);

/** Nanoseconds for which the threads of a process have run, as clock_getcpuclockid(3) gives them. Undefined if it is gone. */
export function processorTimeNs(pid: number): bigint | undefined {
  if (cClockTime((~pid << 3) | SCHEDULER_CLOCK, time) < 0) return undefined;
  return time.readBigInt64LE(0) * 1_000_000_000n + time.readBigInt64LE(8);
}
