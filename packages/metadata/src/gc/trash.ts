/**
 * The trash: a removed volume keeps all its records, but cannot be accessed until it is restored.
 */
import { HoldfastError, type Operation } from '@holdfast/protocol';
import { CommittedRefusal } from '../commands/refusal.ts';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';

/** Operations that are allowed on a volume in the trash: releases, and the leader's own work. */
const IN_TRASH: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
  'trash-volume',
  'untrash-volume',
  'downgrade-delegation',
  'return-delegation',
  'leave-volume',
  'detach-volume',
  'acknowledge-rollback',
  'release-orphans',
  'release-locks',
  'move-inline',
  'repack',
]);

/** Throws ENOENT for a volume in the trash, unless `op` is allowed there. */
export function checkReachable(context: InVolume, op?: Operation['op']): void {
  if (!volumeOf(context).isTrashed || (op !== undefined && IN_TRASH.has(op))) return;
  throw new HoldfastError(
    'ENOENT',
    "the volume was removed ('holdfast trash restore' brings it back)",
  );
}

/** Throws ENOENT if a volume is addressed by a name that it lost when it went into the trash. */
export function checkVolumeName(context: InVolume, name: string | undefined): void {
  if (name === undefined) return;
  checkReachable(context);
  if (name === volumeOf(context).name) return;
  throw new HoldfastError('ENOENT', 'the volume has another name by now');
}

/**
 * Throws CONFLICT for a stale registry revision: since then the volume was trashed or restored, or
 * its removal was refused.
 */
export function checkRevision(context: InVolume, revision: number): void {
  if (revision >= volumeOf(context).trashRevision) return;
  throw new HoldfastError(
    'CONFLICT',
    'the volume was removed or brought back since, or its removal was refused; ask again',
  );
}

/**
 * Runs `check` to decide whether the volume may be removed. A refusal makes the revision `revision`
 * stale, because the registry then cancels the removal and no retry may succeed. Retries get the
 * same refusal as long as it applies, and CONFLICT after that.
 */
export function checkRemoval(context: Context, revision: number, check: () => void): void {
  checkRevision(context, revision + 1);
  try {
    check();
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.kind !== 'refusal') throw error;
    changeVolume(context, { trashRevision: revision + 1 });
    throw new CommittedRefusal(error);
  }
  checkRevision(context, revision);
}
