/** Removes snapshots by a rule. Their data goes with the next prune. */
import { HoldfastError } from '@holdfast/protocol';
import { applyRetention, type RetentionPolicy } from '@holdfast/schedule';
import type { StorageId } from '../format/ids.ts';
import type { BackupSnapshot } from '../format/snapshot.ts';
import { withLock } from './locks.ts';
import type { Repository } from './repository.ts';
import { findSnapshotId, listSnapshots, type ReportDamaged } from './snapshots.ts';

/** Which snapshots a policy is applied to. */
export interface ForgetOptions {
  readonly policy: RetentionPolicy;
  readonly hostname?: string;
  readonly path?: string;
  /** Only snapshots that carry all of these. */
  readonly tags?: readonly string[];
  /** Only snapshots with a tag that begins so. */
  readonly tagPrefix?: string;
  readonly dryRun?: boolean;
  /** Told of snapshots that cannot be read: no rule removes them. Without it they are CORRUPT. */
  readonly onDamaged?: ReportDamaged;
  readonly lockWaitMs?: number;
  readonly signal?: AbortSignal;
}

/**
 * Applies a policy to each group of host and paths on its own. The snapshots removed, and kept. BAD_REQUEST, and nothing is
 * removed, when a group would be left without any: that is mostly a mistyped tag. A dry run shows it instead.
 */
export async function forget(
  repository: Repository,
  options: ForgetOptions,
): Promise<{
  readonly removed: readonly BackupSnapshot[];
  readonly kept: readonly BackupSnapshot[];
}> {
  const { hostname, path, tags = [], tagPrefix, signal, onDamaged } = options;
  const lock = {
    exclusive: true,
    waitMs: options.lockWaitMs ?? 0,
    ...(signal === undefined ? {} : { signal }),
  };
  return withLock(repository, lock, async (held, both) => {
    const all = (await listSnapshots(repository, both, onDamaged)).filter(
      (snapshot) =>
        (hostname === undefined || snapshot.hostname === hostname) &&
        (path === undefined || snapshot.paths.includes(path)) &&
        (tagPrefix === undefined || snapshot.tags.some((tag) => tag.startsWith(tagPrefix))) &&
        tags.every((tag) => snapshot.tags.includes(tag)),
    );
    const groups = Map.groupBy(all, ({ hostname, paths }) =>
      JSON.stringify([hostname, paths.toSorted()]),
    );
    const decisions = [...groups.values()].map((group) => applyRetention(group, options.policy));
    const [last] = decisions.find(({ keep }) => keep.length === 0)?.remove ?? [];
    if (last !== undefined && options.dryRun !== true)
      throw new HoldfastError(
        'BAD_REQUEST',
        `the rule keeps no backup of ${last.paths.join(', ')} by ${last.hostname}; add --keep-last 1, or name the backups by id`,
      );
    const removed = decisions.flatMap(({ remove }) => remove);
    for (const { id } of options.dryRun === true ? [] : removed) {
      await held.confirm();
      await repository.store.delete(`snapshots/${id}`, both);
    }
    return { removed, kept: decisions.flatMap(({ keep }) => keep) };
  });
}

/** Removes snapshots by their ids, under the exclusive lock; one that is gone already is passed over. */
async function forgetSnapshots(
  repository: Repository,
  ids: readonly StorageId[],
  options: Pick<ForgetOptions, 'lockWaitMs' | 'signal'> = {},
): Promise<void> {
  const { lockWaitMs: waitMs = 0, signal } = options;
  const lock = { exclusive: true, waitMs, ...(signal === undefined ? {} : { signal }) };
  await withLock(repository, lock, async (held, both) => {
    for (const id of ids) {
      await held.confirm();
      await repository.store.delete(`snapshots/${id}`, both);
    }
  });
}

/** A backup that was forgotten; of one that was damaged nothing else is known. */
export type ForgottenBackup = BackupSnapshot | Pick<BackupSnapshot, 'id'>;

/**
 * Removes the snapshots that are named, by the first digits of their ids. Those that cannot be read can be
 * removed too. NOT_FOUND, EINVAL when several begin so; then nothing is removed.
 */
export async function forgetNamed(
  repository: Repository,
  names: readonly string[],
  options: Pick<ForgetOptions, 'dryRun' | 'lockWaitMs' | 'onDamaged'>,
): Promise<{
  readonly removed: readonly ForgottenBackup[];
  readonly kept: readonly BackupSnapshot[];
}> {
  const gone = new Set<StorageId>();
  for (const name of names) gone.add(await findSnapshotId(repository, name));
  const known = await listSnapshots(repository, undefined, (id, problem) => {
    if (!gone.has(id)) options.onDamaged?.(id, problem);
  });
  const removed = [...gone].map((id) => known.find((snapshot) => snapshot.id === id) ?? { id });
  if (options.dryRun !== true) await forgetSnapshots(repository, [...gone], options);
  return { removed, kept: known.filter(({ id }) => !gone.has(id)) };
}
