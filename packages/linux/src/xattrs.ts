/** Extended attributes: of a name itself, of a descriptor, and of a path that may make the caller wait. */
import { constants } from 'node:os';
import { cString, inThread, libc, orErrno, orThrow } from './libc.ts';

const cListXattr = libc.func(
  'long llistxattr(const uint8_t *path, _Out_ uint8_t *list, size_t size)',
);
const cGetXattr = libc.func(
  'long lgetxattr(const uint8_t *path, const uint8_t *name, _Out_ uint8_t *value, size_t size)',
);
const cSetXattr = libc.func(
  'int lsetxattr(const uint8_t *path, const uint8_t *name, const uint8_t *value, size_t size, int flags)',
);
const cRemoveXattr = libc.func('int lremovexattr(const uint8_t *path, const uint8_t *name)');
const cGetOpen = libc.func(
  'long fgetxattr(int fd, const char *name, _Out_ uint8_t *value, size_t size)',
);
const cSetOpen = libc.func(
  'int fsetxattr(int fd, const char *name, const uint8_t *value, size_t size, int flags)',
);
const cRemoveOpen = libc.func('int fremovexattr(int fd, const char *name)');
const cGetFollowing = libc.func(
  'long getxattr(const char *path, const char *name, void *value, size_t size)',
);
const cSetFollowing = libc.func(
  'int setxattr(const char *path, const char *name, const char *value, size_t size, int flags)',
);
const cRemoveFollowing = libc.func('int removexattr(const char *path, const char *name)');

/** XATTR_LIST_MAX and XATTR_SIZE_MAX of the kernel. */
const XATTR_BYTES_MAX = 65_536;

const scratch = Buffer.alloc(XATTR_BYTES_MAX);

/** llistxattr(2): the names, or the negative errno. Here and in the next four, paths and names are latin1 text. */
export function listXattrs(path: string): string[] | number {
  const length = orErrno(cListXattr(cString(path), scratch, scratch.length));
  if (length < 0) return length;
  return scratch.toString('latin1', 0, length).split('\0').slice(0, -1);
}

/** Like {@link listXattrs}, in a thread of the pool. */
export async function listXattrsInThread(path: string): Promise<string[] | number> {
  const list = await filledInThread(cListXattr, cString(path));
  return typeof list === 'number' ? list : list.toString('latin1').split('\0').slice(0, -1);
}

/** lgetxattr(2) in a thread of the pool: the value, or the negative errno. */
export function getXattrInThread(path: string, name: string): Promise<Buffer | number> {
  return filledInThread(cGetXattr, cString(path), cString(name));
}

/** Tries a small buffer first: nearly all answers fit, and many calls are under way at a time. */
async function filledInThread(
  call: typeof cGetXattr,
  ...args: readonly Buffer[]
): Promise<Buffer | number> {
  for (let bytes = 1_024; ; bytes = XATTR_BYTES_MAX) {
    const into = Buffer.allocUnsafe(bytes);
    const length = await inThread(call, ...args, into, bytes);
    if (length >= 0) return Buffer.from(into.subarray(0, length));
    if (length !== -constants.errno.ERANGE || bytes === XATTR_BYTES_MAX) return length;
  }
}

/** lsetxattr(2): 0 or the negative errno. */
export function setXattr(path: string, name: string, value: Uint8Array): number {
  return orErrno(cSetXattr(cString(path), cString(name), value, value.length, 0));
}

/** lremovexattr(2): 0 or the negative errno. */
export function removeXattr(path: string, name: string): number {
  return orErrno(cRemoveXattr(cString(path), cString(name)));
}

/** fgetxattr(2). Throws an error with the `code` of its errno. */
export function getXattrOf(descriptor: number, name: string, bytesMax: number): Buffer {
  const value = Buffer.alloc(bytesMax);
  return value.subarray(0, orThrow(orErrno(cGetOpen(descriptor, name, value, value.length))));
}

/** fsetxattr(2). Throws an error with the `code` of its errno. */
export function setXattrOf(descriptor: number, name: string, value: Uint8Array): void {
  orThrow(orErrno(cSetOpen(descriptor, name, value, value.length, 0)));
}

/** fremovexattr(2): 0 or the negative errno. */
export function removeXattrOf(descriptor: number, name: string): number {
  return orErrno(cRemoveOpen(descriptor, name));
}

/** getxattr(2) in a thread of the pool: the length of the value, or the negative errno. */
export function xattrLengthInThread(path: string, name: string): Promise<number> {
  return inThread(cGetFollowing, path, name, null, 0);
}

/** setxattr(2) with an empty value, in a thread of the pool: 0 or the negative errno. */
export function setEmptyXattrInThread(path: string, name: string): Promise<number> {
  return inThread(cSetFollowing, path, name, '', 0, 0);
}

/** removexattr(2) in a thread of the pool: 0 or the negative errno. */
export function removeXattrInThread(path: string, name: string): Promise<number> {
  return inThread(cRemoveFollowing, path, name);
}
