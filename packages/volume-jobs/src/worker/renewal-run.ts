/** Does the daily run of a repository under Object Lock: renews its locks, and removes what has run out. */
import {
  GO_BACK,
  holdAllVersions,
  mayBeIntrusion,
  type Repository,
  renewObjectLocks,
  sweepVersions,
} from '@holdfast/backup';
import { HoldfastError, type JobOrder } from '@holdfast/protocol';
import { lockPeriodOf } from '../backup/lock-days.ts';
import { knownPlaceHere, storeOf } from '../backup/repository-place.ts';
import { LOCK_WAIT_MS, type RunParts } from './backup-run.ts';

/** A repository that is damaged or gone loses nothing: all its versions stay locked for as long as this fails. */
export async function renewLocks(
  order: JobOrder,
  open: () => Promise<Repository>,
  { client, signal, report }: RunParts,
): Promise<void> {
  const { name, place, id, lockDays } = order.repository;
  if (lockDays === undefined) return;
  const periodMs = lockPeriodOf(lockDays);
  const note = async (untilMs: number): Promise<void> => {
    const lockedUntil = new Date(untilMs).toISOString();
    await client.call('registry.lock-note', { name, place, lockedUntil }, signal);
  };
  try {
    const repository = await open();
    if (repository.config.id !== id)
      throw new HoldfastError('CORRUPT', `another repository has taken its place; ${GO_BACK}`);
    await note(await renewObjectLocks(repository, periodMs, { signal }));
    const swept = await sweepVersions(repository, periodMs, { lockWaitMs: LOCK_WAIT_MS, signal });
    report('backup.renewed', { repository: name, ...swept });
  } catch (error) {
    if (!mayBeIntrusion(error)) throw error;
    const store = storeOf(await knownPlaceHere(order));
    const untilMs = await holdAllVersions(store, periodMs, { signal });
    if (untilMs !== undefined) await note(untilMs);
    throw error;
  }
}
