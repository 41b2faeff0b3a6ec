/** Reads and changes the list of extended attributes that an inode has. */
import { aclBitOf, HoldfastError, type InodeNumber, LIMITS } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { xattrsKey } from '../format/keys.ts';
import { type InodeRecord, XATTRS, type XattrsRecord } from '../format/records.ts';
import { putHead, removeHead } from '../snapshots/history.ts';
import { changeInode, type Inode, outOfSight } from './inodes.ts';

/** Extended attributes of one inode, in the order in which they were made. */
export type Xattrs = XattrsRecord['entries'];

/** All stored extended attributes of an inode. {@link shownXattrs} selects the visible ones. */
export function xattrsOf({ transaction, volume }: Context, ino: InodeNumber): Xattrs {
  return transaction.read(XATTRS, xattrsKey(volume, ino))?.entries ?? [];
}

/** The visible attributes. One with an ACL's name is hidden unless the inode has that ACL's bit. */
export function shownXattrs(entries: Xattrs, { acls }: Pick<InodeRecord, 'acls'>): Xattrs {
  return entries.filter(([name]) => {
    const bit = aclBitOf(name);
    return bit === 0 || (acls & bit) !== 0;
  });
}

/** Replaces an attribute's value in place, or appends the attribute. */
export function withXattr(entries: Xattrs, name: string, value: Uint8Array): Xattrs {
  const exists = entries.some(([other]) => other === name);
  if (!exists) return [...entries, [name, value]];
  return entries.map((entry) => (entry[0] === name ? [name, value] : entry));
}

/** Removes an attribute from the list. */
export function withoutXattr(entries: Xattrs, name: string): Xattrs {
  return entries.filter(([other]) => other !== name);
}

/** What a file may do beyond its user's rights: capabilities(7). */
const CAPABILITIES = 'security.capability';

/** Takes the capabilities of a file away. */
export function dropCapabilities(context: Context, inode: Inode): void {
  if (!inode.record.hasXattrs) return; // saves each replica a disk read
  const entries = xattrsOf(context, inode.ino);
  const left = withoutXattr(entries, CAPABILITIES);
  if (left.length < entries.length) putXattrs(context, inode, left);
}

/**
 * Stores all extended attributes of an inode, and notes in the inode whether it has any, which
 * saves readers a lookup. Throws ENOSPC if together they are too large.
 */
export function putXattrs(context: Context, { ino, record }: Inode, entries: Xattrs): void {
  const { transaction, volume } = context;
  const hasXattrs = entries.length > 0;
  if (record.hasXattrs !== hasXattrs) changeInode(context, ino, { hasXattrs });
  const head = { volume, key: xattrsKey(volume, ino), ...outOfSight(record) };
  if (!hasXattrs) {
    removeHead(transaction, XATTRS, head);
    return;
  }
  const bytes = entries.reduce((sum, [name, value]) => sum + name.length + value.length, 0);
  if (bytes > LIMITS.xattrTotalBytesMax) {
    throw new HoldfastError('ENOSPC', 'extended attributes of one inode take at most 128 KiB');
  }
  putHead(transaction, XATTRS, head, { entries });
}
