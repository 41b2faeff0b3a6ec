/** Computes what a mount did between two readings of its metrics. Pure. */

/** Metrics of a mount by name and labels, without `holdfast_mount_`: `request_seconds_count{op="read"}`. */
export type Reading = ReadonlyMap<string, number>;

/** One kind of request of the kernel. */
export interface OperationActivity {
  readonly operation: string;
  readonly perSecond: number;
  /** Of reads and writes. */
  readonly bytesPerSecond?: number;
  readonly meanMs: number;
  /** 99 of 100 took no longer; null: longer than the longest time that is told apart. */
  readonly p99MsMax: number | null;
}

/** What a mount did in some time, and how it stands at its end. */
export interface MountActivity {
  readonly seconds: number;
  readonly operations: readonly OperationActivity[];
  /** The oldest unanswered request of each kind, if it has waited for a second or more. */
  readonly waiting: readonly { readonly operation: string; readonly seconds: number }[];
  readonly heldVolumes: number;
  readonly heldDirectories: number;
  readonly unsentChanges: number;
  readonly dirtyBytes: number;
  readonly recalls: number;
}

/** Reads the text format of Prometheus, as far as a mount uses it. */
export function parseReading(text: string): Reading {
  const lines = text.matchAll(/^holdfast_mount_(\w+(?:\{.*\})?) (\S+)$/gm);
  return new Map([...lines].map(([, name = '', value]) => [name, Number(value)]));
}

/** What was done between two readings. When the daemon was started in between, what it did since. */
export function activityBetween(before: Reading, now: Reading, seconds: number): MountActivity {
  const isSame = [...before].every(
    ([name, value]) => isGauge(name) || (now.get(name) ?? 0) >= value,
  );
  const grown = (name: string): number =>
    (now.get(name) ?? 0) - (isSame ? (before.get(name) ?? 0) : 0);
  const names = [...now.keys()].map(
    (name) => /^request_seconds_count\{op="(\w+)"\}$/.exec(name)?.[1],
  );
  const operations = names
    .filter((name) => name !== undefined)
    .sort()
    .flatMap((operation) => operationActivity(operation, now, grown, seconds));
  return {
    seconds,
    operations,
    waiting: [...now].flatMap(([name, age]) => {
      const operation = /^longest_wait_seconds\{op="(\w+)"\}$/.exec(name)?.[1];
      return operation !== undefined && age >= 1 ? { operation, seconds: age } : [];
    }),
    heldVolumes: now.get('delegated_volumes') ?? 0,
    heldDirectories: now.get('delegated_directories') ?? 0,
    unsentChanges: now.get('unsent_changes') ?? 0,
    dirtyBytes: now.get('dirty_bytes') ?? 0,
    recalls: grown('recalls_total'),
  };
}

/** Only what is counted tells of a start: it never shrinks. */
function isGauge(name: string): boolean {
  return !/_(?:total|count|sum|bucket)\b/.test(name);
}

const BYTES_OF: Readonly<Record<string, string>> = {
  read: 'read_bytes_total',
  write: 'written_bytes_total',
};

/** Nothing when there was no such request. */
function operationActivity(
  operation: string,
  now: Reading,
  grown: (name: string) => number,
  seconds: number,
): OperationActivity[] {
  const count = grown(`request_seconds_count{op="${operation}"}`);
  if (count === 0) return [];
  const bounds = [...now.keys()].flatMap((name) => {
    const [, bound, op] = /^request_seconds_bucket\{le="([\d.]+)",op="(\w+)"\}$/.exec(name) ?? [];
    return op === operation && grown(name) >= 0.99 * count ? Number(bound) : [];
  });
  const bytes = BYTES_OF[operation];
  return [
    {
      operation,
      perSecond: count / seconds,
      ...(bytes !== undefined && { bytesPerSecond: grown(bytes) / seconds }),
      meanMs: (1_000 * grown(`request_seconds_sum{op="${operation}"}`)) / count,
      p99MsMax: bounds.length === 0 ? null : 1_000 * Math.min(...bounds),
    },
  ];
}
