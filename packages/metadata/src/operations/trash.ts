/** Operations of the trash: see ../gc/trash.ts. */
import type { Operation, OperationAnswer } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { checkHeldDirectories } from '../delegation/delegated-directories.ts';
import { checkRemoval, checkTurn } from '../gc/trash.ts';
import { allTrees } from '../snapshots/trees.ts';
import { checkDelegation, refuseContent, snapshotsOfUsers } from './volumes.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** See 'trash-volume'. The function below is likewise documented at its operation. */
export function trashVolume(
  context: Context,
  { force, turn }: Of<'trash-volume'>,
): OperationAnswer {
  const { transaction, home } = context;
  const trees = allTrees(transaction, home).map((tree) => ({ ...context, volume: tree }));
  const snapshots = snapshotsOfUsers(trees);
  if (volumeOf(context).isTrashed) {
    checkTurn(context, turn);
    return { snapshots };
  }
  checkRemoval(context, turn, () => {
    // Recall all delegations, so that their holders write back and drop their caches.
    checkDelegation(context);
    checkHeldDirectories(context);
    if (!force) refuseContent(context, snapshots);
  });
  changeVolume(context, { isTrashed: true, trashTurn: turn, holders: [], isExclusive: false });
  return { snapshots };
}

export function untrashVolume(
  context: Context,
  { name, turn }: Of<'untrash-volume'>,
): OperationAnswer {
  checkTurn(context, turn);
  if (volumeOf(context).isTrashed)
    changeVolume(context, { isTrashed: false, trashTurn: turn, name });
  return {};
}
