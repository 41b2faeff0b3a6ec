/** Coalesces the locks of a batch. Locks that were released again need not reach the shard. */
import type { Operation } from '@holdfast/protocol';
import type { AnsweredStep } from '../journal/log-records.ts';

type Release = Extract<Operation, { op: 'release-locks' }>;

/** Steps that leave the same locks as `steps`. If `steps` cause no conflict, neither do these. */
export function coalesceLocks(steps: readonly AnsweredStep[]): readonly AnsweredStep[] {
  return withoutUnlockedRanges(withoutReleasedLocks(steps));
}

/**
 * When an owner releases all its locks on a file, its earlier locks and unlocks there do not
 * matter. Only that release is sent.
 */
function withoutReleasedLocks(steps: readonly AnsweredStep[]): readonly AnsweredStep[] {
  const releasedAt = new Map<string, number>();
  for (const [at, { operation }] of steps.entries())
    if (releasesAll(operation)) releasedAt.set(keyOf(releaseFor(operation)), at);
  if (releasedAt.size === 0) return steps;
  const released = new Set<string>();
  return steps.flatMap((step, at) => {
    const operation = releaseFor(step.operation);
    const key = keyOf(operation);
    if (operation === undefined || at > (releasedAt.get(key) ?? -1)) return [step];
    if (released.has(key)) return [];
    released.add(key);
    // It replaces the first step, because other owners may next take locks that this owner had
    // before the batch.
    return [{ ...step, operation }];
  });
}

/**
 * Does the same for a range that is unlocked again. SQLite in WAL mode locks and unlocks a byte or
 * two for each query, and never releases all its locks. Such a lock becomes an unlock, which
 * conflicts with nothing. Repeated unlocks are dropped.
 */
function withoutUnlockedRanges(steps: readonly AnsweredStep[]): readonly AnsweredStep[] {
  const unlockedAt = new Map<string, number>();
  for (const [at, { operation }] of steps.entries())
    if (operation.op === 'set-lock' && operation.lock.type === 'unlock')
      unlockedAt.set(rangeKeyOf(operation), at);
  if (unlockedAt.size === 0) return steps;
  /** By file and owner: the ranges that were unlocked since the last lock that stays. */
  const unlocked = new Map<string, Set<string>>();
  return steps.flatMap((step, at) => {
    const { operation } = step;
    if (operation.op !== 'set-lock') return [step];
    const [owner, range] = [keyOf(releaseFor(operation)), rangeKeyOf(operation)];
    if (at > (unlockedAt.get(range) ?? -1)) {
      unlocked.delete(owner);
      return [step];
    }
    const ranges = unlocked.get(owner) ?? new Set();
    if (ranges.has(range)) return [];
    unlocked.set(owner, ranges.add(range));
    return [{ ...step, operation: { ...operation, lock: { ...operation.lock, type: 'unlock' } } }];
  });
}

/** One release of all locks for each pair of file and owner in the steps. */
export function releasesFor(steps: readonly AnsweredStep[]): readonly Release[] {
  const releases = steps.flatMap(({ operation }) => releaseFor(operation) ?? []);
  return [...new Map(releases.map((release) => [keyOf(release), release])).values()];
}

function releasesAll(operation: Operation): boolean {
  if (operation.op !== 'set-lock') return operation.op === 'release-locks';
  const { type, start, end } = operation.lock;
  return type === 'unlock' && start === 0 && end === Number.MAX_SAFE_INTEGER;
}

/**
 * The release of all locks of a step's file and owner. Undefined if the step is not about locks.
 */
function releaseFor(operation: Operation): Release | undefined {
  if (operation.op !== 'set-lock') return operation.op === 'release-locks' ? operation : undefined;
  const { family, owner } = operation.lock;
  return { op: 'release-locks', ino: operation.ino, family, owner };
}

function keyOf(release: Release | undefined): string {
  return release === undefined ? '' : `${release.ino}/${release.family}/${release.owner}`;
}

function rangeKeyOf(operation: Extract<Operation, { op: 'set-lock' }>): string {
  return `${keyOf(releaseFor(operation))}/${operation.lock.start}/${operation.lock.end}`;
}
