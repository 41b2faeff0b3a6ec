/**
 * Load as a row of numbers that can be added: over the parts of a host, over time, and over hosts. So it has buckets and no
 * percentiles, and levels such as free space are multiplied by the seconds for which they held.
 */
import { BUCKET_SECONDS, BUCKETS } from '../limits.ts';
import type { HostLoad, VolumeLoad } from '../questions.ts';
import type { MeasuredLoad, Traffic } from '../reports/report.ts';

/** A row. That of a volume has only the first {@link VOLUME_COLUMNS}. */
export type Amounts = readonly number[];

const COLUMN = {
  /** Covered by reports, summed over the parts that report. */
  seconds: 0,
  readBytes: 1,
  writtenBytes: 2,
  operations: 3,
  waitedSeconds: 4,
  failures: 5,
  busySeconds: 6,
  /** Covered by reports that tell of a disk. */
  diskSeconds: 7,
  totalByteSeconds: 8,
  freeByteSeconds: 9,
  usedByteSeconds: 10,
  requests: 11,
  flushes: 11 + BUCKETS,
} as const;

/** The length of a volume's row. */
export const VOLUME_COLUMNS = COLUMN.failures;
/** The length of a host's row. */
export const HOST_COLUMNS = COLUMN.flushes + BUCKETS;

/** The row of a volume's traffic in so many seconds. */
export function volumeAmounts(traffic: Traffic, seconds: number): Amounts {
  const { readBytes, writtenBytes, operations, waitedSeconds } = traffic;
  return [seconds, readBytes, writtenBytes, operations, waitedSeconds];
}

/** The row of a host's report. */
export function hostAmounts(load: MeasuredLoad): Amounts {
  const { disk, failures, cpuShare, requests, flushes } = load;
  const seconds = load.ms / 1_000;
  const levels = disk ? [1, disk.totalBytes, disk.freeBytes, disk.usedBytes] : [0, 0, 0, 0];
  return [
    ...volumeAmounts(load, seconds),
    failures,
    cpuShare * seconds,
    ...levels.map((level) => level * seconds),
    ...requests,
    ...flushes,
  ];
}

/** `sum` plus a share of `amounts`. */
export function added(sum: Amounts | undefined, amounts: Amounts, share = 1): Amounts {
  return amounts.map((amount, column) => (sum?.[column] ?? 0) + share * amount);
}

/** The seconds that reports have covered; 0 without a row. */
export function coveredSeconds(amounts: Amounts | undefined): number {
  return amounts?.[COLUMN.seconds] ?? 0;
}

/** One row for rows of several hosts at one time: each host weighs the same for the processors, and disks are summed. */
export function ofAllHosts(rows: readonly Amounts[]): Amounts | undefined {
  const sum = rows.map(averaged).reduce<Amounts | undefined>((a, b) => added(a, b), undefined);
  return sum?.with(COLUMN.diskSeconds, Math.min(1, sum[COLUMN.diskSeconds] ?? 0));
}

/** The same row, with its levels held for one second. */
function averaged(row: Amounts): Amounts {
  const diskSeconds = row[COLUMN.diskSeconds] || 1;
  return row.map((amount, column) => {
    if (column === COLUMN.seconds || column === COLUMN.busySeconds)
      return amount / (coveredSeconds(row) || 1);
    const isOfDisk = column >= COLUMN.diskSeconds && column <= COLUMN.usedByteSeconds;
    return isOfDisk ? amount / diskSeconds : amount;
  });
}

/** The figures of a row that spans so many seconds. */
export function volumeLoad(row: Amounts, seconds: number): VolumeLoad {
  const at = (column: number): number => row[column] ?? 0;
  return {
    readBytesPerSecond: Math.round(at(COLUMN.readBytes) / seconds),
    writtenBytesPerSecond: Math.round(at(COLUMN.writtenBytes) / seconds),
    operationsPerSecond: rounded(at(COLUMN.operations) / seconds),
    latencyMeanSeconds: ratio(at(COLUMN.waitedSeconds), at(COLUMN.operations), rounded),
  };
}

/** As {@link volumeLoad}. */
export function hostLoad(row: Amounts, seconds: number): HostLoad {
  const at = (column: number): number => row[column] ?? 0;
  const requests = row.slice(COLUMN.requests, COLUMN.requests + BUCKETS);
  const flushes = row.slice(COLUMN.flushes, COLUMN.flushes + BUCKETS);
  const level = (column: number) => ratio(at(column), at(COLUMN.diskSeconds), Math.round);
  return {
    ...volumeLoad(row, seconds),
    failuresPerSecond: rounded(at(COLUMN.failures) / seconds),
    latencyP50Seconds: percentile(requests, 0.5),
    latencyP99Seconds: percentile(requests, 0.99),
    flushP50Seconds: percentile(flushes, 0.5),
    flushP99Seconds: percentile(flushes, 0.99),
    cpuShare: ratio(at(COLUMN.busySeconds), at(COLUMN.seconds), rounded),
    totalBytes: level(COLUMN.totalByteSeconds),
    freeBytes: level(COLUMN.freeByteSeconds),
    usedBytes: level(COLUMN.usedByteSeconds),
  };
}

function ratio(amount: number, of: number, round: (value: number) => number): number | null {
  return of > 0 ? round(amount / of) : null;
}

function rounded(value: number): number {
  return Number(value.toPrecision(4));
}

/** Interpolated within its bucket, as by Prometheus's histogram_quantile. Null when nothing was counted. */
function percentile(counts: readonly number[], share: number): number | null {
  let left = share * counts.reduce((sum, count) => sum + count, 0);
  for (const [bucket, count] of counts.entries()) {
    if (count > 0 && left <= count) {
      const lower = BUCKET_SECONDS[bucket - 1] ?? 0;
      return rounded(lower + (((BUCKET_SECONDS[bucket] ?? lower) - lower) * left) / count);
    }
    left -= count;
  }
  return null;
}
