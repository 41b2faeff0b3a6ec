/** Operations on names in directories: create, link, unlink, rmdir. */
import {
  type FileKind,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type Operation,
  type OperationAnswer,
  SET_GROUP_ID,
} from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import type { InodeRecord } from '../format/records.ts';
import { takeQuotaInode } from '../free-space/quota.ts';
import { addEntry, checkName, entryOf, findEntry, removeEntry } from '../namespace/dentries.ts';
import {
  attributesOf,
  changeInode,
  commonParent,
  type Inode,
  inodeOf,
  namedDirectoryOf,
  putInode,
  takeNumber,
} from '../namespace/inodes.ts';
import {
  adoptOrphan,
  isLeftToOthers,
  makeOrphan,
  makeOwnOrphan,
} from '../namespace/orphan-inodes.ts';
import { putXattrs } from '../namespace/xattr-entries.ts';
import { keepingCached } from '../no-cache/subtrees.ts';
import { type Inheritance, inheritAcls } from './acls.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** open(2) with O_CREAT, mkdir(2), mknod(2), symlink(2). */
export function create(context: Context, operation: Of<'create'>): OperationAnswer {
  const { parent, name, kind } = operation;
  const directory = namedDirectoryOf(context, parent);
  if (operation.unnamed === true) return createUnnamed(context, operation, directory);
  checkName(name);
  const existing = findEntry(context, { parent, name });
  if (existing !== undefined) {
    const inode = inodeOf(context, existing.ino);
    const isOpened = !operation.exclusive && kind === 'file' && inode.record.kind === 'file';
    if (!isOpened) throw new HoldfastError('EEXIST');
    return { attributes: attributesOf(inode), created: false };
  }
  checkTarget(operation);
  const inode = addInode(context, operation, directory);
  addEntry(context, directory, name, inode);
  return { attributes: attributesOf(inode), created: true };
}

/** open(2) with O_TMPFILE. The file inherits from the directory, which itself does not change. */
function createUnnamed(
  context: Context,
  operation: Of<'create'>,
  directory: Inode,
): OperationAnswer {
  if (operation.kind !== 'file' || operation.name !== '')
    throw new HoldfastError('EINVAL', 'an unnamed file is a regular file with an empty name');
  const inode = addInode(context, operation, directory);
  makeOwnOrphan(context, inode);
  return { attributes: attributesOf(inode), created: true };
}

function addInode(context: Context, operation: Of<'create'>, directory: Inode): Inode {
  takeInode(context);
  const ino = takeNumber(context) as InodeNumber;
  const inheritance = inheritAcls(context, directory, operation);
  putInode(context, ino, newInode(context, ino, { operation, inheritance, directory }));
  const inode = inodeOf(context, ino);
  if (inheritance.xattrs.length > 0) putXattrs(context, inode, inheritance.xattrs);
  return inode;
}

function checkTarget({ kind, target }: Of<'create'>): void {
  if (kind !== 'symlink') return;
  if (target === '') throw new HoldfastError('ENOENT', 'a symbolic link has a target');
  if (target.includes('\0')) throw new HoldfastError('EINVAL', 'a target has no NUL');
  if (target.length > LIMITS.symlinkBytesMax) {
    throw new HoldfastError('ENAMETOOLONG', 'a target has at most 4095 bytes');
  }
}

function takeInode(context: Context): void {
  takeQuotaInode(context);
  changeVolume(context, { usedInodes: volumeOf(context).usedInodes + 1 });
}

const IS_DEVICE: ReadonlySet<FileKind> = new Set(['char', 'block']);

function newInode(
  { nowNs }: Context,
  ino: InodeNumber,
  of: {
    readonly operation: Of<'create'>;
    readonly inheritance: Inheritance;
    readonly directory: Inode;
  },
): Omit<InodeRecord, 'birth'> {
  const { kind, uid, setGroupOf, rdev, target, parent, unnamed } = of.operation;
  const { mode: wanted, acls, xattrs } = of.inheritance;
  const { record: directory } = of.directory;
  const inherits = (directory.mode & SET_GROUP_ID) !== 0;
  const gid = inherits ? directory.gid : of.operation.gid;
  const mode = (setGroupOf ?? gid) === gid ? wanted : wanted & ~SET_GROUP_ID;
  const isDirectory = kind === 'directory';
  const names = unnamed === true ? 0 : 1;
  return Object.assign(freshInode(nowNs), {
    kind,
    mode: inherits && isDirectory ? mode | SET_GROUP_ID : mode,
    uid,
    gid,
    nlink: isDirectory ? 2 : names,
    size: kind === 'symlink' ? target.length : 0,
    rdev: IS_DEVICE.has(kind) ? rdev : 0,
    acls,
    hasXattrs: xattrs.length > 0,
    target: kind === 'symlink' ? target : '',
    parent,
    content: kind === 'file' ? ino : 0,
  });
}

/** What all inodes begin with. */
export function freshInode(nowNs: bigint): Omit<InodeRecord, 'birth' | 'kind' | 'mode' | 'nlink'> {
  return {
    uid: 0,
    gid: 0,
    size: 0,
    atimeNs: nowNs,
    mtimeNs: nowNs,
    ctimeNs: nowNs,
    birthNs: nowNs,
    rdev: 0,
    acls: 0,
    hasXattrs: false,
    isSharedMemory: false,
    target: '',
    parent: 0 as InodeNumber,
    children: 0,
    nextCookie: 1,
    contentVersion: 0,
    moves: 0,
    content: 0,
    regionEnd: 0,
    allocatedBytes: 0,
    inlineBytes: 0,
    epoch: 0,
    cuts: [],
    unlinked: 0,
  };
}

/** link(2). ENOENT for an inode that has lost its last name, and for an unnamed file of another session. */
export function link(context: Context, { ino, parent, name }: Of<'link'>): OperationAnswer {
  const directory = namedDirectoryOf(context, parent);
  checkName(name);
  const { record } = inodeOf(context, ino);
  if (findEntry(context, { parent, name }) !== undefined) throw new HoldfastError('EEXIST');
  if (record.kind === 'directory') throw new HoldfastError('EPERM', 'directories have one name');
  if (record.unlinked !== 0 || isLeftToOthers(context, ino))
    throw new HoldfastError('ENOENT', 'the file was removed');
  if (record.nlink >= LIMITS.linksMax) throw new HoldfastError('EMLINK');
  const change = { nlink: record.nlink + 1, ctimeNs: context.nowNs };
  const inode =
    record.nlink === 0
      ? giveFirstName(context, { ino, record }, { ...change, parent })
      : changeInode(context, ino, { ...change, parent: commonParent(record, parent) });
  addEntry(context, directory, name, inode);
  return { attributes: attributesOf(inode) };
}

/** An unnamed file moves from the directory in which it was created to that of its name, as a renamed file does. */
function giveFirstName(context: Context, inode: Inode, change: Partial<InodeRecord>): Inode {
  adoptOrphan(context, inode);
  return keepingCached(context, inode.ino, () => changeInode(context, inode.ino, change));
}

/** unlink(2). */
export function unlink(context: Context, { parent, name }: Of<'unlink'>): OperationAnswer {
  const directory = namedDirectoryOf(context, parent);
  checkName(name);
  const target = inodeOf(context, entryOf(context, { parent, name }).ino);
  if (target.record.kind === 'directory') throw new HoldfastError('EISDIR');
  removeEntry(context, directory, name, target);
  return dropLink(context, target);
}

/** rmdir(2). The root has no name and cannot be removed. */
export function removeDirectory(context: Context, { parent, name }: Of<'rmdir'>): OperationAnswer {
  const directory = namedDirectoryOf(context, parent);
  checkName(name);
  const target = inodeOf(context, entryOf(context, { parent, name }).ino);
  if (target.record.kind !== 'directory') throw new HoldfastError('ENOTDIR');
  if (target.record.children > 0) throw new HoldfastError('ENOTEMPTY');
  removeEntry(context, directory, name, target);
  return dropLink(context, target);
}

/** Takes a link away from an inode whose name is gone (all links of a directory); at zero it is an orphan. */
export function dropLink(context: Context, { ino, record }: Inode): OperationAnswer {
  const nlink = record.kind === 'directory' ? 0 : record.nlink - 1;
  const unlinked = nlink === 0 ? volumeOf(context).generation : 0;
  const change = { nlink, unlinked, ctimeNs: context.nowNs };
  const attributes = attributesOf(changeInode(context, ino, change));
  if (nlink > 0 || !makeOrphan(context, ino).livesOn) return { attributes };
  return { attributes, orphan: ino };
}
