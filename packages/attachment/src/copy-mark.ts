/**
 * The mark on the root of a volume while an engine copies the files of an image into it. It is an extended attribute, since the
 * engine copies only into an empty directory. It is stored in order with the files, so it outlasts the host when they do.
 */
import { getSystemErrorName } from 'node:util';
import {
  removeXattrInThread,
  setEmptyXattrInThread,
  xattrLengthInThread,
} from '@holdfast/linux/xattrs';
import { HoldfastError } from '@holdfast/protocol';

/** Containers do not see the namespace `trusted`. */
export const COPY_MARK = 'trusted.holdfast.copying';

/** Throws UNREACHABLE when the file system does not tell. */
export async function hasCopyMark(folder: string): Promise<boolean> {
  return isThere(folder, await xattrLengthInThread(folder, COPY_MARK));
}

/** Sets or removes it. Throws as {@link hasCopyMark}. */
export async function setCopyMark(folder: string, isCopying: boolean): Promise<void> {
  if (isCopying) isThere(folder, await setEmptyXattrInThread(folder, COPY_MARK));
  // Asked first, since a change would recall what other hosts have cached.
  else if (await hasCopyMark(folder)) isThere(folder, await removeXattrInThread(folder, COPY_MARK));
}

/** False when the result of a call says that there is no such attribute. Throws for any other failure. */
function isThere(folder: string, result: number): boolean {
  if (result >= 0) return true;
  const code = getSystemErrorName(result);
  if (code === 'ENODATA' || code === 'ENOTSUP') return false;
  throw new HoldfastError('UNREACHABLE', `${folder} does not answer: ${code}`);
}
