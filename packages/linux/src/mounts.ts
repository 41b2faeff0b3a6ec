/** Mounts and unmounts. */
import { closeSync } from 'node:fs';
import { AT_FDCWD, inThread, libc, orErrno } from './libc.ts';

const cMount = libc.func(
  'int mount(const char *source, const char *target, const char *type, unsigned long flags, const char *data)',
);
const cUmount = libc.func('int umount2(const char *target, int flags)');

/** Flags of mount(2). */
export const MOUNT_FLAG = { nosuid: 2, nodev: 4, remount: 32, bind: 4096 } as const;
/** Flags of umount2(2). */
export const UMOUNT_FLAG = { force: 1, detach: 2 } as const;
/** Those that are not given must be 0. */
const SYSCALL_ARGUMENTS = 5;

/** mount(2): 0 or the negative errno. */
export function mount(
  source: string,
  target: string,
  options: { type?: string; flags: number; data?: string },
): number {
  const { type = null, flags, data = null } = options;
  return orErrno(cMount(source, target, type, flags, data));
}

/** umount2(2): 0 or the negative errno. */
export function umount(target: string, flags: number): number {
  return orErrno(cUmount(target, flags));
}

/** Like {@link umount}, in a thread of the pool. Resolves to whether it has unmounted. */
export async function umountInThread(target: string, flags: number): Promise<boolean> {
  return (await inThread(cUmount, target, flags)) === 0;
}

/** A call of the kernel's mount API, for which the C library may have no function: its result, or the negative errno. */
export async function mountCall(
  number: number,
  ...args: readonly (number | string | Buffer)[]
): Promise<number> {
  const held = args.map((arg) => (typeof arg === 'string' ? Buffer.from(`${arg}\0`) : arg));
  const kinds = held.map((arg) => (typeof arg === 'number' ? 'long' : 'void *'));
  const zeros = Array<number>(SYSCALL_ARGUMENTS - held.length).fill(0);
  const call = libc.func('syscall', 'int', ['long', ...kinds, ...zeros.map(() => 'long')]);
  return inThread(call, number, ...held, ...zeros);
}

/** These have the same numbers on all architectures. */
const CALL = { openTree: 428, mountSetattr: 442 } as const;
/** OPEN_TREE_CLONE and OPEN_TREE_CLOEXEC. */
const CLONE = 1 | 0o2000000;
const AT_EMPTY_PATH = 0x1000;
/** Bytes of struct mount_attr, which begins with the attributes to set. */
const MOUNT_ATTR_BYTES = 32;
const MOUNT_ATTR_RDONLY = 1;

/**
 * A descriptor of a directory in a read-only mount that only this process has, without what is mounted below it. Reading through
 * it changes no access time. Undefined where the kernel refuses that, as without CAP_SYS_ADMIN. The caller closes it.
 */
export async function readOnlyView(path: string): Promise<number | undefined> {
  const view = await mountCall(CALL.openTree, AT_FDCWD, path, CLONE);
  if (view < 0) return undefined;
  const change = Buffer.alloc(MOUNT_ATTR_BYTES);
  change.writeUInt32LE(MOUNT_ATTR_RDONLY);
  if ((await mountCall(CALL.mountSetattr, view, '', AT_EMPTY_PATH, change, change.length)) === 0)
    return view;
  closeSync(view);
  return undefined;
}
