/** Operations on the attributes of inodes: chmod(2), chown(2), truncate(2), utimensat(2). */
import {
  HoldfastError,
  LIMITS,
  movesAccessTime,
  type Operation,
  type OperationAnswer,
  type TimeStamp,
} from '@holdfast/protocol';
import { ContentEditor } from '../content/content-editor.ts';
import type { Context } from '../context.ts';
import { isAllNoCache, isInOwnDelegation } from '../delegation/delegated-directories.ts';
import { inodeKey } from '../format/keys.ts';
import { INODE, type InodeRecord } from '../format/records.ts';
import {
  attributesOf,
  changeInode,
  fileOf,
  type Inode,
  inodeOf,
  withoutPrivileges,
} from '../namespace/inodes.ts';
import { dropCapabilities } from '../namespace/xattr-entries.ts';
import { isOutside } from '../sessions/single-host.ts';
import { changeAclMode } from './acls.ts';
import { checkDelegation } from './volumes.ts';

type SetAttributes = Extract<Operation, { op: 'set-attributes' }>;
type Change = Partial<Omit<InodeRecord, 'birth'>>;

/**
 * chmod(2), chown(2), truncate(2) and utimensat(2) in one. A new mode changes the access ACL too.
 * ctime always changes; mtime changes on truncation, even to the same size. A new owner or group
 * clears the set-id bits of anything but a directory, unless a mode is given too.
 */
export function setAttributes(context: Context, operation: SetAttributes): OperationAnswer {
  const { ino, mode, uid, gid, size, atime, mtime, killPrivileges } = operation;
  const { record } = inodeOf(context, ino);
  if (mode !== undefined) changeAclMode(context, { ino, record }, mode);
  if (killPrivileges === true) dropCapabilities(context, { ino, record });
  const stamp = (time: TimeStamp): bigint => (time === 'now' ? context.nowNs : time);
  const isGiven = uid !== undefined || gid !== undefined;
  const drops = killPrivileges === true || (isGiven && mode === undefined);
  const present = mode === undefined ? record : { ...record, mode };
  const change: Change = {
    ...(size === undefined ? {} : resized(context, ino, size)),
    mode: drops ? withoutPrivileges(present) : present.mode,
    ...(uid === undefined ? {} : { uid }),
    ...(gid === undefined ? {} : { gid }),
    ...(atime === undefined ? {} : { atimeNs: stamp(atime) }),
    ...(mtime === undefined ? {} : { mtimeNs: stamp(mtime) }),
    ctimeNs: context.nowNs,
  };
  return { attributes: attributesOf(changeInode(context, ino, change)) };
}

/**
 * Updates only access times, so that no snapshot, backup or program takes the file for changed.
 * Throws DELEGATED if an update needs a recall.
 */
export function noteAccesses(
  context: Context,
  { accesses }: Extract<Operation, { op: 'note-accesses' }>,
): OperationAnswer {
  // The session has left the volume since the read, and another host may use it.
  if (isOutside(context)) return {};
  const moving = accesses.filter(({ ino, readNs }) => {
    const record = context.transaction.read(INODE, inodeKey(context.volume, ino));
    return record !== undefined && movesAccessTime(record, readNs);
  });
  const change = { op: 'note-accesses', accesses: moving } as const;
  const isUnseen = isInOwnDelegation(context, change) || isAllNoCache(context, change);
  if (moving.length > 0 && !isUnseen) checkDelegation(context);
  for (const { ino, readNs } of moving) changeInode(context, ino, { atimeNs: readNs });
  return {};
}

function resized(context: Context, ino: Inode['ino'], size: number): Change {
  const { record } = fileOf(context, ino);
  if (size > LIMITS.fileBytesMax) throw new HoldfastError('EFBIG');
  const editor = new ContentEditor(context, ino, record);
  // Clear beyond the old end too: space allocated there (fallocate with keepSize) is freed, as on
  // ext4.
  if (size <= record.size) editor.clear(size, Number.MAX_SAFE_INTEGER);
  if (size === record.size && !editor.hasChanges) return { mtimeNs: context.nowNs };
  return {
    ...editor.finish(),
    size,
    contentVersion: editor.version,
    mtimeNs: context.nowNs,
  };
}
