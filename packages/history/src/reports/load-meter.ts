/** Counts the load of one process between two reports. */
import { BUCKET_SECONDS, BUCKETS, HISTORY_LIMITS } from '../limits.ts';
import { processorTicks } from './processors.ts';
import type { MeasuredLoad, Traffic } from './report.ts';

/** Counting allocates nothing and reads no clock: a mount does it for every request. */
export class LoadMeter {
  readonly #volumes = new Map<number, Traffic>();
  readonly #requests = new Float64Array(BUCKETS);
  readonly #flushes = new Float64Array(BUCKETS);
  #failures = 0;
  #sinceMs = performance.now();
  #ticks = processorTicks();

  /** Counts an answered request to the volume of that number, which took `seconds`, and read or wrote `bytes`. */
  request(volume: number, seconds: number, bytes: number, isWrite: boolean): void {
    const traffic = this.#volumes.getOrInsertComputed(volume, noTraffic);
    traffic.operations += 1;
    traffic.waitedSeconds += seconds;
    if (isWrite) traffic.writtenBytes += bytes;
    else traffic.readBytes += bytes;
    count(this.#requests, seconds);
  }

  /** Counts a request that has failed for an outage. */
  failure(): void {
    this.#failures += 1;
  }

  /** Counts a flush of the write-ahead log. */
  flush(seconds: number): void {
    count(this.#flushes, seconds);
  }

  /**
   * What was counted since the last call.
   *
   * @param nameOf Undefined for a number that is no volume's, such as a snapshot's. That traffic counts only for the host.
   */
  take(nameOf: (volume: number) => string | undefined = () => undefined): MeasuredLoad {
    const [nowMs, ticks] = [performance.now(), processorTicks()];
    const total = noTraffic();
    const volumes: MeasuredLoad['volumes'] = [];
    for (const [number, traffic] of this.#volumes) {
      total.readBytes += traffic.readBytes;
      total.writtenBytes += traffic.writtenBytes;
      total.operations += traffic.operations;
      total.waitedSeconds += traffic.waitedSeconds;
      const name = nameOf(number);
      if (name !== undefined) volumes.push({ name, ...traffic });
    }
    volumes.sort((a, b) => b.operations - a.operations);
    const load = {
      ...total,
      ms: within(nowMs - this.#sinceMs, 1, HISTORY_LIMITS.measuredMsMax),
      cpuShare: within((ticks.busy - this.#ticks.busy) / (ticks.total - this.#ticks.total), 0, 1),
      failures: this.#failures,
      requests: [...this.#requests],
      flushes: [...this.#flushes],
      volumes: volumes.slice(0, HISTORY_LIMITS.reportedVolumesMax),
    };
    this.#volumes.clear();
    this.#requests.fill(0);
    this.#flushes.fill(0);
    this.#failures = 0;
    this.#sinceMs = nowMs;
    this.#ticks = ticks;
    return load;
  }
}

function noTraffic(): Traffic {
  return { readBytes: 0, writtenBytes: 0, operations: 0, waitedSeconds: 0 };
}

function count(histogram: Float64Array, seconds: number): void {
  let bucket = 0;
  while (bucket < BUCKET_SECONDS.length && seconds > (BUCKET_SECONDS[bucket] as number)) bucket++;
  histogram[bucket] = (histogram[bucket] as number) + 1;
}

/** NaN becomes `min`. */
function within(value: number, min: number, max: number): number {
  return value > min ? Math.min(value, max) : min;
}
