/** Measures the work that a system puts off until after its turn. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** Milliseconds of a tick in /proc: USER_HZ is 100 on x64 and arm64. */
const TICK_MS = 10;
const SECTOR_BYTES = 512;
/** Milliseconds between two samples. */
const SAMPLE_MS = 1_000;
/** What an idle machine may use in a second beyond its resting rate. */
const IDLE_SLACK: Usage = { cpuMs: 100, writtenBytes: 2 ** 20 };
/** Samples after which the next system has its turn anyway. */
const SAMPLES_MAX = 120;

/** Processor time, and bytes written to disks. */
export interface Usage {
  readonly cpuMs: number;
  readonly writtenBytes: number;
}

/** What the whole machine has used since its start. That includes the kernel's threads, which write back for all systems. */
export function machineUsage(): Usage {
  // user, nice, system, idle, iowait, irq, softirq: proc_stat(5)
  const ticks = numbersIn(readFileSync('/proc/stat', 'latin1').slice('cpu'.length)).slice(0, 7);
  const busy = ticks.filter((_, field) => field !== 3 && field !== 4);
  // Loop devices and the like have no `device`, and their writes would count twice.
  const disks = readdirSync('/sys/block').filter((name) => existsSync(`/sys/block/${name}/device`));
  const sectors = disks.map(
    (name) => numbersIn(readFileSync(`/sys/block/${name}/stat`, 'latin1'))[6] ?? 0,
  );
  return { cpuMs: sum(busy) * TICK_MS, writtenBytes: sum(sectors) * SECTOR_BYTES };
}

/** Milliseconds of processor time of a process, with those of its ended threads. 0 if it is gone. */
export function processCpuMs(pid: number): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // utime and stime, counted from the state: proc_pid_stat(5)
    return sum(numbersIn(stat.slice(stat.lastIndexOf(')') + 1)).slice(11, 13)) * TICK_MS;
  } catch {
    return 0;
  }
}

/** What the machine uses in the next second. */
export async function nextSample(signal?: AbortSignal, before = machineUsage()): Promise<Usage> {
  await sleep(SAMPLE_MS, undefined, { signal });
  const { cpuMs, writtenBytes } = machineUsage();
  return { cpuMs: cpuMs - before.cpuMs, writtenBytes: writtenBytes - before.writtenBytes };
}

/**
 * Takes samples until `idleSamples` in a row are near `resting`, the sample of a machine on which all systems are idle.
 * Resolves with what was used beyond that until then.
 */
export async function untilIdle(
  sample: () => Promise<Usage>,
  resting: Usage,
  idleSamples: number,
): Promise<Usage> {
  const total = { cpuMs: 0, writtenBytes: 0 };
  for (let taken = 0, idle = 0; idle < idleSamples && taken < SAMPLES_MAX; taken++) {
    const used = await sample();
    const cpuMs = Math.max(0, used.cpuMs - resting.cpuMs);
    const writtenBytes = Math.max(0, used.writtenBytes - resting.writtenBytes);
    const isIdle = cpuMs <= IDLE_SLACK.cpuMs && writtenBytes <= IDLE_SLACK.writtenBytes;
    idle = isIdle ? idle + 1 : 0;
    total.cpuMs += isIdle ? 0 : cpuMs;
    total.writtenBytes += isIdle ? 0 : writtenBytes;
  }
  return total;
}

/** Counts the processor time of a system's processes while other systems are measured. Some work begins only after a pause. */
export class BackgroundWork {
  readonly #pids: () => readonly number[];
  #cpuMs = 0;
  #wallMs = 0;

  constructor(pids: () => readonly number[]) {
    this.#pids = pids;
  }

  /** In percent of one core; NaN before another system has had a turn. */
  get percent(): number {
    return (100 * this.#cpuMs) / this.#wallMs;
  }

  /** A count of the same processes that begins at zero. */
  fromZero(): BackgroundWork {
    return new BackgroundWork(this.#pids);
  }

  /** Call when another system's turn begins, and the result when it ends. */
  count(): () => void {
    const before = this.#pids().map((pid) => [pid, processCpuMs(pid)] as const);
    const beganMs = performance.now();
    return () => {
      this.#cpuMs += sum(before.map(([pid, ms]) => Math.max(0, processCpuMs(pid) - ms)));
      this.#wallMs += performance.now() - beganMs;
    };
  }
}

function numbersIn(text: string): number[] {
  return text.trim().split(/\s+/).map(Number);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
