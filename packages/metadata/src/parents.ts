/** Keeps in an inode where its names are. Holds and uncached parts go by that. */
import { type InodeNumber, ROOT_INODE } from '@holdfast/protocol';
import type { InVolume } from './context.ts';
import { inodeKey } from './keys.ts';
import { INODE, type InodeRecord } from './records.ts';

/** What an inode knows of the directories with its names. */
export type Parents = Pick<InodeRecord, 'parent' | 'parents'>;

/** Names in different directories that a file keeps track of. Each costs a walk to the root when the file is used. */
const PARENTS_MAX = 4;

/** Of a file that does not know where its names are. */
export const UNKNOWN_PARENTS: Parents = { parent: 0 as InodeNumber, parents: [] };

/** The directories in which an inode has names, or had its last one. None when that is not known. */
export function knownParents({ parent, parents }: Parents): readonly InodeNumber[] {
  return parent === 0 ? parents : [parent];
}

/** {@link knownParents} of an inode. None for the root, and for one that is gone. */
export function parentsOf(
  { transaction, volume }: InVolume,
  ino: InodeNumber,
): readonly InodeNumber[] {
  const record = ino === ROOT_INODE ? undefined : transaction.read(INODE, inodeKey(volume, ino));
  return record === undefined ? [] : knownParents(record);
}

/** After a file has got another name in a directory. */
export function withName(record: Parents & { nlink: number }, directory: InodeNumber): Parents {
  const { parent, parents, nlink } = record;
  if (parent === directory) return { parent, parents };
  if (nlink >= PARENTS_MAX || knownParents(record).length === 0) return UNKNOWN_PARENTS;
  const before = parent === 0 ? parents : Array.from({ length: nlink }, () => parent);
  return { ...UNKNOWN_PARENTS, parents: [...before, directory] };
}

/** After an inode has lost a name in a directory. */
export function withoutName({ parent, parents }: Parents, directory: InodeNumber): Parents {
  if (parents.length === 0) return { parent, parents };
  const left = parents.toSpliced(parents.indexOf(directory), 1);
  const [first = parent] = left;
  return left.every((one) => one === first)
    ? { parent: first, parents: [] }
    : { parent, parents: left };
}

/** After a name of an inode has moved. */
export function withMovedName(record: InodeRecord, from: InodeNumber, to: InodeNumber): Parents {
  if (record.kind === 'directory' || record.nlink === 1) return { parent: to, parents: [] };
  return withName({ ...withoutName(record, from), nlink: record.nlink - 1 }, to);
}
