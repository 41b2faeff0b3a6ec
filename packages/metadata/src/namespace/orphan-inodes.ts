/**
 * Unlink while open: an inode without names lives on as an orphan while a session that was open at
 * that moment may still have it open, and dies when the last of them has released it or ended.
 */
import type { InodeNumber } from '@holdfast/protocol';
import { dropContent } from '../content/dead-content.ts';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { inodeKey, liveSessionsKey, perInodeKey, xattrsKey } from '../format/keys.ts';
import { INODE, XATTRS } from '../format/records.ts';
import { LIVE_SESSIONS, LOCKS, MARK, ORPHAN } from '../format/shard-records.ts';
import { removeHead } from '../snapshots/history.ts';
import { type Inode, inodeOf, outOfSight } from './inodes.ts';

/**
 * Makes an inode that lost its last name an orphan, or deletes it at once if nobody can have it
 * open. Returns which.
 */
export function makeOrphan(context: Context, ino: InodeNumber): { readonly livesOn: boolean } {
  const { transaction, volume } = context;
  const holders = transaction.read(LIVE_SESSIONS, liveSessionsKey())?.ordinals ?? [];
  if (holders.length === 0) {
    bury(context, inodeOf(context, ino));
    return { livesOn: false };
  }
  transaction.write(ORPHAN, perInodeKey('orphan', volume, ino), { holders });
  countOrphan(context, inodeOf(context, ino), 1);
  return { livesOn: true };
}

/** Makes a new file without a name (O_TMPFILE) an orphan of the session that has created it. No other session can have it open. */
export function makeOwnOrphan(context: Context, inode: Inode): void {
  const key = perInodeKey('orphan', context.volume, inode.ino);
  context.transaction.write(ORPHAN, key, { holders: [context.ordinal] });
  countOrphan(context, inode, 1);
}

/** An orphan gets a name, and no longer depends on any session. */
export function adoptOrphan(context: Context, inode: Inode): void {
  context.transaction.remove(ORPHAN, perInodeKey('orphan', context.volume, inode.ino));
  countOrphan(context, inode, -1);
}

/**
 * Whether an orphan lives on only for other sessions. It may then be deleted without notice to this
 * session, which may still know its number from a working directory.
 */
export function isLeftToOthers(
  { transaction, volume, ordinal }: Pick<Context, 'transaction' | 'volume' | 'ordinal'>,
  ino: InodeNumber,
): boolean {
  if (transaction.read(INODE, inodeKey(volume, ino))?.nlink !== 0) return false;
  const orphan = transaction.read(ORPHAN, perInodeKey('orphan', volume, ino));
  return orphan?.holders.includes(ordinal) !== true;
}

/** Drops holders of an orphan; it dies with the last one. Without effect on anything but an orphan. */
export function dropHolders(
  context: Context,
  ino: InodeNumber,
  isDropped: (ordinal: number) => boolean,
): void {
  const key = perInodeKey('orphan', context.volume, ino);
  const orphan = context.transaction.read(ORPHAN, key);
  if (orphan === undefined) return;
  const holders = orphan.holders.filter((ordinal) => !isDropped(ordinal));
  if (holders.length === orphan.holders.length) return;
  if (holders.length > 0) {
    context.transaction.write(ORPHAN, key, { holders });
    return;
  }
  // A holder of subtree delegations may have cached this range of inodes before another host
  // created this one. The shard has the inode and deletes it.
  const isForeseen = context.isHolder === true && context.isDone !== true;
  if (isForeseen && context.transaction.read(INODE, inodeKey(context.volume, ino)) === undefined)
    return;
  const inode = inodeOf(context, ino);
  countOrphan(context, inode, -1);
  bury(context, inode);
}

function countOrphan(context: Context, { record }: Inode, by: 1 | -1): void {
  const { orphanBytes, orphanInodes } = volumeOf(context);
  changeVolume(context, {
    orphanBytes: orphanBytes + by * record.allocatedBytes,
    orphanInodes: orphanInodes + by,
  });
}

/** Deletes an inode and all its records. Large contents are deleted later in small steps. */
function bury(context: Context, { ino, record }: Inode): void {
  const { transaction, volume } = context;
  const death = outOfSight(record);
  removeHead(transaction, INODE, { volume, key: inodeKey(volume, ino), ...death });
  if (record.hasXattrs)
    removeHead(transaction, XATTRS, { volume, key: xattrsKey(volume, ino), ...death });
  transaction.remove(ORPHAN, perInodeKey('orphan', volume, ino));
  transaction.remove(LOCKS, perInodeKey('locks', volume, ino));
  if (record.inlineBytes > 0) transaction.remove(MARK, perInodeKey('inlineFile', volume, ino));
  dropContent(context, record);
  const { usedBytes, usedInodes } = volumeOf(context);
  changeVolume(context, {
    usedBytes: usedBytes - record.allocatedBytes,
    usedInodes: usedInodes - 1,
  });
}
