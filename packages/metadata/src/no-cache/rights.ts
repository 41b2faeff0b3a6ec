/**
 * While a kernel has a name cached, it checks chmod(2), link(2) and the like against the cached
 * owner and mode, without asking. Changing those therefore needs a recall, even for an inode in a
 * no-cache subtree.
 */
import { ACL_XATTR, type Operation } from '@holdfast/protocol';
import type { InVolume } from '../context.ts';
import { inodeKey } from '../format/keys.ts';
import { INODE } from '../format/records.ts';
import { withoutPrivileges } from '../namespace/inodes.ts';

/** Whether an operation may change the owner, group or mode of its inode. */
export function changesRights({ transaction, volume }: InVolume, operation: Operation): boolean {
  if (operation.op === 'set-xattr') return operation.name === ACL_XATTR.access;
  const { uid, gid, mode } = operation.op === 'set-attributes' ? operation : {};
  const isKilling = 'killPrivileges' in operation && operation.killPrivileges === true;
  const dropsSetId = isKilling || (uid ?? gid) !== undefined;
  if (!('ino' in operation) || (!dropsSetId && mode === undefined)) return false;
  const record = transaction.read(INODE, inodeKey(volume, operation.ino));
  if (record === undefined) return false;
  return (
    (uid ?? record.uid) !== record.uid ||
    (gid ?? record.gid) !== record.gid ||
    (mode ?? record.mode) !== record.mode ||
    (dropsSetId && withoutPrivileges(record) !== record.mode)
  );
}
