/** Mounts and unmounts. */
import { inThread, libc, orErrno } from './libc.ts';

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
  ...args: readonly (number | string)[]
): Promise<number> {
  const held = args.map((arg) => (typeof arg === 'string' ? Buffer.from(`${arg}\0`) : arg));
  const kinds = held.map((arg) => (typeof arg === 'number' ? 'long' : 'void *'));
  const zeros = Array<number>(SYSCALL_ARGUMENTS - held.length).fill(0);
  const call = libc.func('syscall', 'int', ['long', ...kinds, ...zeros.map(() => 'long')]);
  return inThread(call, number, ...held, ...zeros);
}
