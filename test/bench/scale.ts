import { writeFileSync } from 'node:fs';
import type { Plan } from '@holdfast/host/bench/workloads';

/** How much each workload does. */
export interface Scale extends Plan {
  readonly sqliteCommits: number;
  /** For pgbench and dbench, which run for a time. */
  readonly runSeconds: number;
  /** Of the run that shows the steady state; a multiple of 10. */
  readonly steadySeconds: number;
  /** Beside other systems: for how long the machine must be idle before the next one has its turn. */
  readonly idleSeconds: number;
  /** Beside other systems: milliseconds for each part of a workload on files. A slow system does less of it. */
  readonly comparedPartMsMax: number;
  /** Milliseconds that another system gets for all rounds of a workload. A slow one does fewer, and one at least. */
  readonly roundsMsMax: number;
  readonly dropCaches: () => boolean;
}

export const SCALES: Readonly<Record<'full' | 'quick', Scale>> = {
  full: {
    fileBytes: 256 * 2 ** 20,
    randomOperations: 2_000,
    smallFiles: 5_000,
    sqliteCommits: 500,
    runSeconds: 10,
    steadySeconds: 600,
    idleSeconds: 3,
    comparedPartMsMax: 5_000,
    roundsMsMax: 600_000,
    dropCaches,
  },
  quick: {
    fileBytes: 32 * 2 ** 20,
    randomOperations: 200,
    smallFiles: 500,
    sqliteCommits: 50,
    runSeconds: 3,
    steadySeconds: 10,
    idleSeconds: 1,
    comparedPartMsMax: 500,
    roundsMsMax: 12_000,
    dropCaches,
  },
};

/** Pages, names and attributes of all files, those of the peers included. */
function dropCaches(): boolean {
  try {
    writeFileSync('/proc/sys/vm/drop_caches', '3');
    return true;
  } catch {
    return false;
  }
}
