/** The operations for which it may matter who owns a file. */
import type { InodeNumber } from '../ids.ts';

/** Bit of a directory's mode: only its owner, and that of an entry, may remove the entry (inode(7)). */
export const STICKY = 0o1000;

/** The set-group-id bit of a mode. */
export const SET_GROUP_ID = 0o2000;

/** The set-user-id bit of a mode. */
export const SET_USER_ID = 0o4000;

/** Both of them. */
export const SET_ID = SET_USER_ID | SET_GROUP_ID;

/** A time stamp given by the caller, or the command's own time. */
export type TimeStamp = bigint | 'now';

/**
 * rename(2), RENAME_NOREPLACE, RENAME_EXCHANGE, RENAME_WHITEOUT: as 'replace', and a whiteout takes the old
 * name, a character device 0/0 by which an overlay file system hides a name of its lower layers.
 */
export type RenameFlag = 'replace' | 'noreplace' | 'exchange' | 'whiteout';

/** Removals of names, and changes of attributes. */
export type OwnerOperation = Change & {
  /**
   * A user id. Unless this user owns the inode, the operation is refused with EPERM, whose detail
   * has `owner` and `group`. Removals are checked only in {@link STICKY} directories of other
   * users.
   */
  readonly asOwner?: number;
};

type Change =
  /** Removes a name of anything but a directory. At zero links the inode lives on as an orphan until every session has released it. */
  | { readonly op: 'unlink'; readonly parent: InodeNumber; readonly name: string }
  | { readonly op: 'rmdir'; readonly parent: InodeNumber; readonly name: string }
  | {
      readonly op: 'rename';
      readonly parent: InodeNumber;
      readonly name: string;
      readonly newParent: InodeNumber;
      readonly newName: string;
      readonly flag: RenameFlag;
      /** The owner of the whiteout. Default: root. */
      readonly uid?: number;
      readonly gid?: number;
    }
  | {
      readonly op: 'set-attributes';
      readonly ino: InodeNumber;
      /** Changes the access ACL too. */
      readonly mode?: number;
      readonly uid?: number;
      readonly gid?: number;
      /** EPERM, as for `asOwner`, unless the inode has this group before the change. */
      readonly ifGroup?: number;
      /** Truncates or extends. */
      readonly size?: number;
      readonly atime?: TimeStamp;
      readonly mtime?: TimeStamp;
      /** Clears set-user-id, and set-group-id when group execute is set, as write(2) and chown(2) do. */
      readonly killPrivileges?: boolean;
    }
  /**
   * The attributes in ACL_XATTR are validated and follow acl(5). An access ACL changes the mode,
   * and is not stored if the mode alone expresses it. A value without entries removes the ACL. A
   * default ACL on anything but a directory is refused with EACCES.
   */
  | {
      readonly op: 'set-xattr';
      readonly ino: InodeNumber;
      readonly name: string;
      readonly value: Uint8Array;
      /** The flags of setxattr(2): none, XATTR_CREATE, XATTR_REPLACE. */
      readonly mode: 'set' | 'create' | 'replace';
      /**
       * Setting an access ACL clears set-group-id, because the caller is neither in the group nor
       * privileged.
       */
      readonly killSetGroup?: boolean;
    }
  | { readonly op: 'remove-xattr'; readonly ino: InodeNumber; readonly name: string };
