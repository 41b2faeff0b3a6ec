/** Makes a past state of a locked repository its present one again. */
import { createHash } from 'node:crypto';
import type { Store } from '@holdfast/object-store';
import { HoldfastError } from '@holdfast/protocol';
import { removeLocks, withLock } from '../repository/locks.ts';
import { repair } from '../repository/repair.ts';
import { Repository } from '../repository/repository.ts';
import { type ObjectHistory, stepBack, versionAt } from './history.ts';
import { lockingStore, versionsOf, writeNote } from './note.ts';
import { listHistories } from './past-store.ts';
import { extendLocks, forAllObjects, newestIn, type ObjectLockWork } from './renewal.ts';
import { isLasting, lockTimes, NOTE_KEY, OWN_FOLDER } from './terms.ts';

/** A repository that was opened in the `pastStore` of `store` at `atMs`, in milliseconds since the epoch. */
export interface PastRepository {
  readonly repository: Repository;
  readonly store: Store;
  readonly atMs: number;
}

/** How a revert goes. */
export interface RevertOptions extends ObjectLockWork {
  readonly dryRun?: boolean;
  /** A word that no intruder can guess. A later revert to the same time with the same word changes nothing. */
  readonly once?: string;
}

/** What a revert did, or would do. */
export interface RevertResult {
  /** Objects that were deleted or overwritten since. */
  readonly objectsBack: number;
  /** Objects that were added since, and the backups among them. */
  readonly objectsHidden: number;
  readonly backupsHidden: number;
}

function changesSince(histories: ReadonlyMap<string, ObjectHistory>, atMs: number) {
  return [...histories]
    .filter(([key]) => isLasting(key) && key !== NOTE_KEY)
    .map(([key, history]) => ({ key, ...stepBack(history, atMs) }))
    .filter(({ step }) => step !== 'none');
}

function counted(changes: ReturnType<typeof changesSince>): RevertResult {
  const hidden = changes.filter(({ step }) => step === 'hide');
  return {
    objectsBack: changes.length - hidden.length,
    objectsHidden: hidden.length,
    backupsHidden: hidden.filter(({ key }) => key.startsWith('snapshots/')).length,
  };
}

/**
 * Makes the past state the present one, also for restic. It removes no version, so a revert to a later time undoes it, and one that
 * was interrupted can be run again. It removes all lock files: work that is under way there fails. Throws the store's errors.
 */
export async function revert(
  past: PastRepository,
  options: RevertOptions = {},
): Promise<RevertResult> {
  const { store, atMs, repository } = past;
  const { once, signal } = options;
  const digest = createHash('sha256').update(`${once} ${atMs}`).digest('hex');
  const receipt = once === undefined ? undefined : `${OWN_FOLDER}${digest}`;
  if (receipt !== undefined && (await store.size(receipt, signal)) !== undefined)
    return counted([]);
  if (options.dryRun === true)
    return counted(changesSince(await listHistories(versionsOf(store), signal), atMs));
  const { config, key, surroundings, lockPeriodMs } = repository;
  if (lockPeriodMs === 0) throw new HoldfastError('INTERNAL', 'a revert without Object Lock');
  const locking = lockingStore(store, lockPeriodMs);
  const present = new Repository({ store: locking, config, key, surroundings, lockPeriodMs });
  const stop = signal && { signal };
  await removeLocks(present, { all: true });
  const result = await withLock(present, { exclusive: true, ...stop }, (_, held) =>
    revertLocked(present, atMs, { ...options, signal: held }),
  );
  // An index whose marker an intruder has removed is there again, and may list packs that are long gone.
  await repair(present, { ...stop });
  if (receipt !== undefined) await locking.put(receipt, Buffer.from(digest), { ...stop });
  return result;
}

async function revertLocked(
  repository: Repository,
  atMs: number,
  work: ObjectLockWork,
): Promise<RevertResult> {
  const { store, lockPeriodMs: periodMs } = repository;
  const { signal } = work;
  const versions = versionsOf(store);
  const histories = await listHistories(versions, signal);
  const wanted = [...histories].flatMap(([key, history]) =>
    isLasting(key) ? (versionAt(history, atMs) ?? []) : [],
  );
  // First, so that nobody can remove them meanwhile.
  const lockedUntilMs = await extendLocks(versions, wanted, periodMs, work);
  const changes = changesSince(histories, atMs);
  await forAllObjects(changes, work, async (change) => {
    if (change.step === 'hide') await store.delete(change.key, signal);
    if (change.step === 'copy')
      await versions.copyToTop(
        change.version,
        lockTimes(periodMs, versions.nowMs()).untilMs,
        signal,
      );
    if (change.step === 'uncover')
      for (const marker of change.markers) await versions.remove(marker, signal);
  });
  // The copies are genuine, so no renewal has to read them.
  const checkedToMs = newestIn(
    (await listHistories(versions, signal, ['config', 'data/'])).values(),
  );
  await writeNote(repository, { periodMs, checkedToMs, lockedUntilMs }, signal);
  return counted(changes);
}
