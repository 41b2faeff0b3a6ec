/** Removes the versions and markers whose time has run out, so that a locked bucket does not grow for ever. */
import type { ObjectVersion, Versions } from '@holdfast/object-store';
import { HoldfastError } from '@holdfast/protocol';
import type { Repository } from '../repository/repository.ts';
import { verify } from '../repository/verify.ts';
import { needlessSince } from './history.ts';
import { versionsOf } from './note.ts';
import { listHistories } from './past-store.ts';
import { forAllObjects, GO_BACK, type ObjectLockWork, refuseForged } from './renewal.ts';
import { isTransient } from './terms.ts';

/** What a sweep has removed. */
export interface SweepResult {
  /** With the markers. */
  readonly versionsRemoved: number;
  readonly bytesFreed: number;
}

/**
 * Removes what no state of the last `periodMs` needs, even if its lock has ended earlier. It removes nothing, and throws CORRUPT,
 * if a backup lacks a part or an object is forged: the good versions may then be among the old ones.
 */
export async function sweepVersions(
  repository: Repository,
  periodMs: number,
  work: ObjectLockWork & { readonly lockWaitMs?: number } = {},
): Promise<SweepResult> {
  const { signal, lockWaitMs = 0 } = work;
  const versions = versionsOf(repository.store);
  // Listed before the checks: whatever is deleted after them is not in the plan.
  const histories = await listHistories(versions, signal);
  const sinceMs = versions.nowMs() - Math.max(periodMs, repository.lockPeriodMs);
  const plans = [...histories]
    .map(([key, history]) => ({
      history,
      needless: needlessSince(history, isTransient(key) ? Infinity : sinceMs),
    }))
    .filter(({ needless }) => needless.length > 0);
  const [problem] = (await verify(repository, { lockWaitMs, ...(signal && { signal }) })).problems;
  if (problem !== undefined)
    throw new HoldfastError(
      'CORRUPT',
      `the repository is damaged (${problem}); see 'holdfast backup verify', or ${GO_BACK}`,
    );
  const losing = plans.filter(({ needless }) => needless.some(({ isMarker }) => !isMarker));
  await refuseForged(
    versions,
    losing.map(({ history }) => history),
    signal,
  );
  const removed = await forAllObjects(plans, work, ({ needless }) =>
    removeUnlocked(versions, needless, signal),
  );
  const all = removed.flat();
  return {
    versionsRemoved: all.length,
    bytesFreed: all.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}

/** Removes the entries of one key in order, up to the first that is locked. */
async function removeUnlocked(
  versions: Versions,
  needless: readonly ObjectVersion[],
  signal: AbortSignal | undefined,
): Promise<readonly ObjectVersion[]> {
  for (const [at, version] of needless.entries()) {
    const lock = version.isMarker ? undefined : await versions.lockOf(version, signal);
    if (lock !== undefined && (lock.isHeld || lock.untilMs > versions.nowMs()))
      return needless.slice(0, at);
    await versions.remove(version, signal);
  }
  return needless;
}
