/** Keeps the objects of a repository locked. It needs no lock file: a longer lock harms no other work. */
import type { ObjectVersion, Store, Versions } from '@holdfast/object-store';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/runtime';
import { storageIdOf } from '../format/ids.ts';
import { BACKUP_LIMITS } from '../limits.ts';
import type { Repository } from '../repository/repository.ts';
import { isRewritten, type ObjectHistory, versionAt } from './history.ts';
import { type LockNote, readNote, versionsOf, writeNote } from './note.ts';
import { listHistories } from './past-store.ts';
import { isHashed, isLasting, KEY_PREFIXES, lockTimes } from './terms.ts';

/** Objects that each backup may look at again, before one writes a note that spares the next ones. */
const UNNOTED_MAX = 64;
/** Packs that are read at once: their memory. */
const READS_AT_ONCE = 2;
const LASTING_PREFIXES = KEY_PREFIXES.filter((one) => one !== 'locks/' && one !== 'doomed/');

/** Who is told of work on many objects, and what stops it. */
export interface ObjectLockWork {
  readonly onProgress?: ((done: number, expected: number) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Runs a step for each item, several at once, and tells of the progress. */
export function forAllObjects<T, R>(
  items: readonly T[],
  { onProgress, signal }: ObjectLockWork,
  step: (item: T) => Promise<R>,
): Promise<R[]> {
  let done = 0;
  return mapInParallel(items, BACKUP_LIMITS.versionCallsMax, async (item) => {
    signal?.throwIfAborted();
    const result = await step(item);
    onProgress?.(++done, items.length);
    return result;
  });
}

/** Renews the locks that are due, and resolves to when the first of all ends, in milliseconds since the epoch. */
export async function extendLocks(
  versions: Versions,
  all: readonly ObjectVersion[],
  periodMs: number,
  work: ObjectLockWork,
): Promise<number> {
  const { signal } = work;
  // What is written from now on is locked at least until then.
  const { dueMs, untilMs: newMs } = lockTimes(periodMs, versions.nowMs());
  const ends = await forAllObjects(all, work, async (version) => {
    const lock = await versions.lockOf(version, signal);
    if (lock === undefined) return newMs;
    if (lock.untilMs >= dueMs && !lock.canBeLifted) return lock.untilMs;
    const { untilMs } = lockTimes(periodMs, versions.nowMs());
    const lifts = lock.canBeLifted && lock.untilMs > versions.nowMs();
    await versions.lock(version, { untilMs, lifts }, signal).catch(async (error: unknown) => {
      // Another process may have set a later end meanwhile, which the store refuses to shorten.
      const now = await versions.lockOf(version, signal);
      if (now !== undefined && (now.untilMs < untilMs || now.canBeLifted)) throw error;
    });
    return untilMs;
  });
  return ends.reduce((first, one) => Math.min(first, one), newMs);
}

/** What the messages about a repository that somebody may have changed end with. */
export const GO_BACK =
  "if an intruder did that, go back to a time before with 'holdfast backup repo revert' (docs/how-to/ransomware.md)";

/** Throws CORRUPT unless the current version of each of these objects has the bytes that its name stands for. */
export async function refuseForged(
  versions: Versions,
  histories: readonly ObjectHistory[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const current = histories
    .flatMap((one) => versionAt(one) ?? [])
    .filter(({ key }) => isHashed(key));
  await mapInParallel(current, READS_AT_ONCE, async (version) => {
    const id = storageIdOf(await versions.get(version, undefined, signal));
    if (!version.key.endsWith(id)) throw overwritten(version);
  });
}

function overwritten({ key, atMs }: ObjectVersion): HoldfastError {
  const at = new Date(atMs).toISOString();
  return new HoldfastError('CORRUPT', `${key} was overwritten at ${at}; ${GO_BACK}`);
}

/** Checks and locks what is not older than `checkedToMs`, or with `isWhole` locks everything. Resolves to what is known then. */
async function secure(
  store: Store,
  known: LockNote,
  { isWhole, ...work }: ObjectLockWork & { readonly isWhole: boolean },
): Promise<{ readonly note: LockNote; readonly objects: number }> {
  const versions = versionsOf(store);
  const { periodMs, checkedToMs } = known;
  const histories = await listHistories(versions, work.signal, LASTING_PREFIXES);
  const live = [...histories.values()].filter((one) => versionAt(one) !== undefined);
  const fresh = live.filter(([top]) => top !== undefined && top.atMs >= checkedToMs);
  const rewritten = fresh.filter(isRewritten);
  await refuseForged(versions, rewritten, work.signal);
  const [config] = rewritten.find(([top]) => top?.key === 'config') ?? [];
  if (config && checkedToMs > 0 && config.atMs > checkedToMs) throw overwritten(config);
  const wanted = (isWhole ? live : fresh).flatMap((one) => versionAt(one) ?? []);
  const untilMs = await extendLocks(versions, wanted, periodMs, work);
  const note = {
    periodMs,
    checkedToMs: newestIn(live),
    lockedUntilMs: isWhole ? untilMs : Math.min(untilMs, known.lockedUntilMs),
  };
  return { note, objects: wanted.length };
}

/** When the newest entry was written, in milliseconds since the epoch. */
export function newestIn(histories: Iterable<ObjectHistory>): number {
  return Iterator.from(histories).reduce((newest, [top]) => Math.max(newest, top?.atMs ?? 0), 0);
}

/**
 * Puts a repository under Object Lock with all that it has, or changes the period, in milliseconds. With 0, no lock is set or renewed
 * any more. Resolves to when the first lock ends, in milliseconds since the epoch. Throws ENOTSUP, CORRUPT, and the store's errors.
 */
export async function setObjectLock(
  repository: Repository,
  periodMs: number,
  work: ObjectLockWork = {},
): Promise<number> {
  const begun = { periodMs, checkedToMs: 0, lockedUntilMs: 0 };
  const { note } =
    periodMs === 0
      ? { note: begun }
      : await secure(repository.store, begun, { ...work, isWhole: true });
  await writeNote(repository, note, work.signal);
  return note.lockedUntilMs;
}

/**
 * Renews all locks, for `periodMs` or the repository's own period if that is longer. Resolves to when the first lock ends, in
 * milliseconds since the epoch. Throws CORRUPT if objects were overwritten or the note is gone, and the store's errors.
 */
export async function renewObjectLocks(
  repository: Repository,
  periodMs: number,
  work: ObjectLockWork = {},
): Promise<number> {
  const known = await readNote(repository, work.signal);
  if (known === undefined)
    throw new HoldfastError(
      'CORRUPT',
      `the repository's file object-lock is gone or damaged; ${GO_BACK}`,
    );
  const wanted = { ...known, periodMs: Math.max(periodMs, known.periodMs) };
  const { note } = await secure(repository.store, wanted, { ...work, isWhole: true });
  await writeNote(repository, note, work.signal);
  return note.lockedUntilMs;
}

/**
 * Makes sure that all which a new backup may refer to is genuine, and locked for the whole period. Renewals may have been failing,
 * and restic locks nothing that it writes. Throws CORRUPT if objects were overwritten, and the store's errors.
 */
export async function secureForBackup(repository: Repository, signal: AbortSignal): Promise<void> {
  const { store } = repository;
  const known = store.versions && (await readNote(repository, signal));
  if (known === undefined || known.periodMs === 0) return;
  const isWhole = known.lockedUntilMs < versionsOf(store).nowMs() + known.periodMs;
  const { note, objects } = await secure(store, known, { isWhole, signal });
  if (!isWhole && objects <= UNNOTED_MAX) return;
  // An operator may have changed the period meanwhile.
  if ((await readNote(repository, signal))?.periodMs === note.periodMs)
    await writeNote(repository, note, signal);
}

/** Whether a failure of a repository may be an intruder's work. */
export function mayBeIntrusion(error: unknown): boolean {
  return ['NOT_FOUND', 'EACCES', 'CORRUPT', 'NEWER_FORMAT'].includes(codeOf(error) ?? '');
}

/**
 * Renews the locks of all versions, also of deleted and overwritten ones, so that the good ones outlast a damage for as long as it
 * takes. It needs no password. Resolves like {@link renewObjectLocks}, or to undefined if there is none.
 * Throws ENOTSUP, and the store's errors.
 */
export async function holdAllVersions(
  store: Store,
  periodMs: number,
  work: ObjectLockWork = {},
): Promise<number | undefined> {
  const versions = versionsOf(store);
  const histories = await listHistories(versions, work.signal, LASTING_PREFIXES);
  const all = [...histories.values()].flat().filter((one) => !one.isMarker && isLasting(one.key));
  return all.length === 0 ? undefined : extendLocks(versions, all, periodMs, work);
}
