/** Operations of the trash: see ../gc/trash.ts. */
import type { Operation, OperationAnswer } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { checkDelegatedDirectories } from '../delegation/delegated-directories.ts';
import { checkRemoval, checkRevision } from '../gc/trash.ts';
import { allTrees } from '../snapshots/trees.ts';
import { refuseContent, snapshotsOfUsers } from './destroy.ts';
import { checkDelegation } from './volumes.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** See 'trash-volume'. The function below is likewise documented at its operation. */
export function trashVolume(
  context: Context,
  { force, revision }: Of<'trash-volume'>,
): OperationAnswer {
  const { transaction, home } = context;
  const trees = allTrees(transaction, home).map((tree) => ({ ...context, volume: tree }));
  const snapshots = snapshotsOfUsers(trees);
  if (volumeOf(context).isTrashed) {
    checkRevision(context, revision);
    return { snapshots };
  }
  checkRemoval(context, revision, () => {
    // Recall all delegations, so that their holders write back and drop their caches.
    checkDelegation(context);
    checkDelegatedDirectories(context);
    if (!force) refuseContent(context, snapshots);
  });
  changeVolume(context, {
    isTrashed: true,
    trashRevision: revision,
    holders: [],
    isExclusive: false,
  });
  return { snapshots };
}

export function untrashVolume(
  context: Context,
  { name, revision }: Of<'untrash-volume'>,
): OperationAnswer {
  checkRevision(context, revision);
  if (volumeOf(context).isTrashed)
    changeVolume(context, { isTrashed: false, trashRevision: revision, name });
  return {};
}
