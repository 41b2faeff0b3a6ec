/** The trash: a removed volume keeps all its records, and nobody reaches it until it is brought back. */
import { HoldfastError, type Operation } from '@holdfast/protocol';
import { CommittedRefusal } from '../commands/refusal.ts';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';

/** What may still be done to a volume in the trash: it ends something, or is the leader's own work. */
const IN_TRASH: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
  'trash-volume',
  'untrash-volume',
  'return-delegation',
  'leave-volume',
  'detach-volume',
  'acknowledge-rollback',
  'release-orphans',
  'release-locks',
  'move-inline',
]);

/** ENOENT for a volume in the trash, as if it were not there; `op` is what is to be done to it. */
export function checkReachable(context: InVolume, op?: Operation['op']): void {
  if (!volumeOf(context).isTrashed || (op !== undefined && IN_TRASH.has(op))) return;
  throw new HoldfastError(
    'ENOENT',
    "the volume was removed ('holdfast trash restore' brings it back)",
  );
}

/** ENOENT for a volume that is asked for by a name that it gave up when it went into the trash. */
export function checkVolumeName(context: InVolume, name: string | undefined): void {
  if (name === undefined) return;
  checkReachable(context);
  if (name === volumeOf(context).name) return;
  throw new HoldfastError('ENOENT', 'the volume has another name by now');
}

/** Throws CONFLICT for what comes too late: the volume went into the trash, came out, or was refused, since. */
export function checkTurn(context: InVolume, turn: number): void {
  if (turn >= volumeOf(context).trashTurn) return;
  throw new HoldfastError(
    'CONFLICT',
    'the volume was removed or brought back since, or its removal was refused; ask again',
  );
}

/**
 * Asks `check` whether the volume may be removed. Its refusal ends the turn: the registry cancels the removal then, so
 * no other try of it may succeed. Those hear the reason too, as long as it holds, and CONFLICT after that.
 */
export function checkRemoval(context: Context, turn: number, check: () => void): void {
  checkTurn(context, turn + 1);
  try {
    check();
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.kind !== 'refusal') throw error;
    changeVolume(context, { trashTurn: turn + 1 });
    throw new CommittedRefusal(error);
  }
  checkTurn(context, turn);
}
