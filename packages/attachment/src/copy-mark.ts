/**
 * The mark on the root of a volume while an engine copies the files of an image into it. It is an extended attribute, since the
 * engine copies only into an empty directory. It is stored in order with the files, so it outlasts the host when they do.
 */
import { getSystemErrorName } from 'node:util';
import { HoldfastError } from '@holdfast/protocol';
import koffi from 'koffi';

/** Containers do not see the namespace `trusted`. */
export const COPY_MARK = 'trusted.holdfast.copying';

const libc = koffi.load(null);
const cGet = libc.func(
  'long getxattr(const char *path, const char *name, void *value, size_t size)',
);
const cSet = libc.func(
  'int setxattr(const char *path, const char *name, const char *value, size_t size, int flags)',
);
const cRemove = libc.func('int removexattr(const char *path, const char *name)');

/** Throws UNREACHABLE when the file system does not tell. */
export function hasCopyMark(folder: string): Promise<boolean> {
  return call(cGet, folder, null, 0);
}

/** Sets or removes it. Throws as {@link hasCopyMark}. */
export async function setCopyMark(folder: string, isCopying: boolean): Promise<void> {
  if (isCopying) await call(cSet, folder, '', 0, 0);
  // Asked first, since a change would recall what other hosts have cached.
  else if (await hasCopyMark(folder)) await call(cRemove, folder);
}

/** False when there is no such attribute. */
function call(native: typeof cGet, folder: string, ...more: readonly unknown[]): Promise<boolean> {
  return new Promise((resolve, reject) => {
    native.async(folder, COPY_MARK, ...more, (error: Error | null, result: number) => {
      if (error) return reject(error);
      const code = result < 0 ? getSystemErrorName(-koffi.errno()) : undefined;
      if (code === undefined || code === 'ENODATA' || code === 'ENOTSUP') resolve(!code);
      else reject(new HoldfastError('UNREACHABLE', `${folder} does not answer: ${code}`));
    });
  });
}
