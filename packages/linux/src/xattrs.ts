/** Extended attributes: of a name itself, of a descriptor, and of a path that may make the caller wait. */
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

/** llistxattr(2): the names, or the negative errno. Here and in the next three, paths and names are latin1 text. */
export function listXattrs(path: string): string[] | number {
  const length = orErrno(cListXattr(cString(path), scratch, scratch.length));
  if (length < 0) return length;
  return scratch.toString('latin1', 0, length).split('\0').slice(0, -1);
}

/** lgetxattr(2): the value, or the negative errno. */
export function getXattr(path: string, name: string): Buffer | number {
  const length = orErrno(cGetXattr(cString(path), cString(name), scratch, scratch.length));
  return length < 0 ? length : Buffer.from(scratch.subarray(0, length));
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
