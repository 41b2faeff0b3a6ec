/** Refuses owner-only operations if the named user is not the owner: see OwnerOperation.asOwner. */
import { type Attributes, HoldfastError, type OwnerOperation, STICKY } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { checkName, findEntry, type Place } from '../namespace/dentries.ts';
import { inodeOf, namedDirectoryOf } from '../namespace/inodes.ts';

type Owned = Pick<Attributes, 'uid' | 'gid'>;

/**
 * Wraps an operation in the ownership check, which throws EPERM with `owner` and `group` in its
 * detail.
 */
export function forOwners<Op extends OwnerOperation, Answer>(
  act: (context: Context, operation: Op) => Answer,
): typeof act {
  return (context, operation) => {
    if (operation.asOwner !== undefined) check(context, operation, operation.asOwner);
    checkGroup(context, operation);
    return act(context, operation);
  };
}

function check(context: Context, operation: OwnerOperation, user: number): void {
  if (operation.op === 'rename' && operation.flag !== 'noreplace')
    checkRemoval(context, { parent: operation.newParent, name: operation.newName }, user);
  if (operation.op === 'rename' || operation.op === 'unlink' || operation.op === 'rmdir')
    checkRemoval(context, operation, user);
  else requireSame(inodeOf(context, operation.ino).record, user);
}

function checkGroup(context: Context, operation: OwnerOperation): void {
  if (operation.op !== 'set-attributes' || operation.ifGroup === undefined) return;
  const { record } = inodeOf(context, operation.ino);
  if (record.gid !== operation.ifGroup) refuse(record);
}

/** The sticky bit of inode(7). */
function checkRemoval(context: Context, place: Place, user: number): void {
  const directory = namedDirectoryOf(context, place.parent).record;
  if ((directory.mode & STICKY) === 0 || directory.uid === user) return;
  checkName(place.name);
  const entry = findEntry(context, place);
  if (entry === undefined) return;
  const { record } = inodeOf(context, entry.ino);
  // overlayfs makes whiteouts as root, and removes them in calls of any user.
  if (record.kind !== 'char' || record.rdev !== 0) requireSame(record, user);
}

function requireSame(record: Owned, user: number): void {
  if (record.uid !== user) refuse(record);
}

function refuse({ uid, gid }: Owned): never {
  throw new HoldfastError('EPERM', undefined, { detail: { owner: uid, group: gid } });
}
