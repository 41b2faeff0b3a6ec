/** The two calls of fanotify(7). Flags and masks are those of linux/fanotify.h. */
import { AT_FDCWD, inThread, libc, orErrno } from './libc.ts';

const cInit = libc.func('int fanotify_init(unsigned int flags, unsigned int event_flags)');
const cMark = libc.func(
  'int fanotify_mark(int fd, unsigned int flags, uint64_t mask, int dirfd, const char *path)',
);

/** fanotify_init(2): the descriptor of a new group, or the negative errno. */
export function fanotifyInit(flags: number, eventFlags: number): number {
  return orErrno(cInit(flags, eventFlags));
}

/** fanotify_mark(2) in a thread of the pool: 0 or the negative errno. */
export function fanotifyMark(
  group: number,
  path: string,
  how: { readonly flags: number; readonly mask: number },
): Promise<number> {
  return inThread(cMark, group, how.flags, how.mask, AT_FDCWD, path);
}
