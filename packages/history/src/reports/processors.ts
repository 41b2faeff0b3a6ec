/** How busy the processors of this host are. */
import { readFileSync } from 'node:fs';

/** Clock ticks of all processors since the boot. */
export interface ProcessorTicks {
  readonly busy: number;
  readonly total: number;
}

/** From the first line of /proc/stat (proc_stat(5)); zeros if that cannot be read. Waiting for a disk is not busy. */
export function processorTicks(): ProcessorTicks {
  try {
    // Not os.cpus(), which also reads a file for each processor.
    const [line = ''] = readFileSync('/proc/stat', 'latin1').split('\n', 1);
    const ticks = line.split(/ +/).slice(1, 9).map(Number);
    const total = ticks.reduce((sum, one) => sum + one, 0);
    return { busy: total - (ticks[3] ?? 0) - (ticks[4] ?? 0), total };
  } catch {
    return { busy: 0, total: 0 };
  }
}
