/** Removes snapshots by a rule. Their data goes with the next prune. */
import { HoldfastError } from '@holdfast/protocol';
import { applyRetention, type RetentionPolicy } from '@holdfast/schedule';
import type { StorageId } from '../format/ids.ts';
import type { BackupSnapshot } from '../format/snapshot.ts';
import { withLock } from './locks.ts';
import type { Repository } from './repository.ts';
import { findSnapshotId, listSnapshots, type ReportDamaged } from './snapshots.ts';

/** How snapshots are removed. */
export interface RemovalOptions {
  readonly dryRun?: boolean;
  /** Told of snapshots that cannot be read: no rule removes them. Without it they are CORRUPT. */
  readonly onDamaged?: ReportDamaged;
  readonly lockWaitMs?: number;
  readonly signal?: AbortSignal;
}

/** Which snapshots a policy is applied to. */
export interface ForgetOptions extends RemovalOptions {
  readonly policy: RetentionPolicy;
  readonly hostname?: string;
  /** Tells under which paths each snapshot counts, given them all; its own by default. */
  readonly pathsAmong?: (
    all: readonly BackupSnapshot[],
  ) => (snapshot: BackupSnapshot) => readonly string[];
  /** Only snapshots with a path for which this holds. */
  readonly hasPath?: (path: string) => boolean;
  /** Only snapshots that carry all of these. */
  readonly tags?: readonly string[];
  /** Of the snapshots that the policy does not keep, those that stay all the same. `all` has the whole repository's. */
  readonly spare?: (of: {
    readonly all: readonly BackupSnapshot[];
    readonly removed: readonly BackupSnapshot[];
  }) => ReadonlySet<BackupSnapshot>;
}

/** Removes the snapshots that `choose` picks among all, which it gets oldest first under the exclusive lock. Resolves to them. */
export function forgetChosen(
  repository: Repository,
  choose: (all: readonly BackupSnapshot[]) => readonly BackupSnapshot[],
  { dryRun = false, onDamaged, lockWaitMs: waitMs = 0, signal }: RemovalOptions,
): Promise<readonly BackupSnapshot[]> {
  const lock = { exclusive: true, waitMs, ...(signal === undefined ? {} : { signal }) };
  return withLock(repository, lock, async (held, both) => {
    const removed = choose(await listSnapshots(repository, both, onDamaged));
    for (const { id } of dryRun ? [] : removed) {
      await held.confirm();
      await repository.store.delete(`snapshots/${id}`, both);
    }
    return removed;
  });
}

/**
 * Applies a policy to each group of host and paths on its own. The snapshots removed, and kept, of which `spared` are so only by
 * `spare`. BAD_REQUEST, and nothing is removed, when a group would be left without any: that is mostly a mistyped tag. A dry run
 * shows it instead.
 */
export async function forget(
  repository: Repository,
  options: ForgetOptions,
): Promise<Readonly<Record<'removed' | 'kept' | 'spared', readonly BackupSnapshot[]>>> {
  const { hostname, hasPath, tags = [], spare } = options;
  const [kept, spared]: [BackupSnapshot[], BackupSnapshot[]] = [[], []];
  const choose = (all: readonly BackupSnapshot[]): BackupSnapshot[] => {
    const pathsOf = options.pathsAmong?.(all) ?? (({ paths }: BackupSnapshot) => paths);
    const meant = all.filter(
      (snapshot) =>
        (hostname === undefined || snapshot.hostname === hostname) &&
        (hasPath === undefined || pathsOf(snapshot).some(hasPath)) &&
        tags.every((tag) => snapshot.tags.includes(tag)),
    );
    const groups = Map.groupBy(meant, (one) =>
      JSON.stringify([one.hostname, pathsOf(one).toSorted()]),
    );
    const decisions = [...groups.values()].map((group) => applyRetention(group, options.policy));
    const [last] = decisions.find(({ keep }) => keep.length === 0)?.remove ?? [];
    if (last !== undefined && options.dryRun !== true)
      throw new HoldfastError(
        'BAD_REQUEST',
        `the rule keeps no backup of ${last.paths.join(', ')} by ${last.hostname}; add --keep-last 1, or name the backups by id`,
      );
    const removed = decisions.flatMap(({ remove }) => remove);
    const staying = spare?.({ all, removed }) ?? new Set();
    for (const one of decisions.flatMap(({ keep }) => keep)) kept.push(one);
    for (const one of staying) spared.push(one);
    return removed.filter((one) => !staying.has(one));
  };
  const removed = await forgetChosen(repository, choose, options);
  return { removed, kept: [...kept, ...spared], spared };
}

/** Removes snapshots by their ids, under the exclusive lock; one that is gone already is passed over. */
async function forgetSnapshots(
  repository: Repository,
  ids: readonly StorageId[],
  options: Pick<RemovalOptions, 'lockWaitMs' | 'signal'> = {},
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
  options: Omit<RemovalOptions, 'signal'> & {
    /** Throws to refuse. */
    readonly check?: (all: readonly BackupSnapshot[], ids: ReadonlySet<StorageId>) => void;
  },
): Promise<{
  readonly removed: readonly ForgottenBackup[];
  readonly kept: readonly BackupSnapshot[];
}> {
  const gone = new Set<StorageId>();
  for (const name of names) gone.add(await findSnapshotId(repository, name));
  const known = await listSnapshots(repository, undefined, (id, problem) => {
    if (!gone.has(id)) options.onDamaged?.(id, problem);
  });
  options.check?.(known, gone);
  const removed = [...gone].map((id) => known.find((snapshot) => snapshot.id === id) ?? { id });
  if (options.dryRun !== true) await forgetSnapshots(repository, [...gone], options);
  return { removed, kept: known.filter(({ id }) => !gone.has(id)) };
}
