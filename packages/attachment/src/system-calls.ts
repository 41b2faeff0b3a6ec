/** What attaching needs of the kernel and of other programs, where Node has no function for it. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import koffi from 'koffi';

const libc = koffi.load(null);
const cIoctl = libc.func('int ioctl(int fd, unsigned long request, void *argument)');
const cFlock = libc.func('int flock(int fd, int operation)');
const cSyncfs = libc.func('int syncfs(int fd)');

/** Those that are not given must be 0. */
const SYSCALL_ARGUMENTS = 5;
/** LOCK_EX and LOCK_NB of flock(2). */
const EXCLUSIVE_AT_ONCE = 2 | 4;

/** Runs in a thread of the pool, since it may wait for the cluster. Resolves to the result, or the negative errno. */
function inThread(call: typeof cIoctl, ...args: readonly unknown[]): Promise<number> {
  return new Promise((resolve, reject) => {
    call.async(...args, (error: Error | null, result: number) => {
      if (error) reject(error);
      else resolve(result < 0 ? -koffi.errno() : result);
    });
  });
}

/** ioctl(2): its result, or the negative errno. */
export function ioctl(descriptor: number, request: number, argument?: Buffer): Promise<number> {
  return inThread(cIoctl, descriptor, request, argument ?? null);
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

/** syncfs(2): 0 or the negative errno. */
export function syncFileSystem(descriptor: number): Promise<number> {
  return inThread(cSyncfs, descriptor);
}

/** Takes an exclusive flock(2) on a local file. False: somebody else has it. */
export function tryLocalLock(descriptor: number): boolean {
  return cFlock(descriptor, EXCLUSIVE_AT_ONCE) === 0;
}

/** The programs that not every system has, and their package. */
const PACKAGES: Readonly<Record<string, string>> = {
  'mkfs.ext4': 'e2fsprogs',
  e2fsck: 'e2fsprogs',
  resize2fs: 'e2fsprogs',
  tune2fs: 'e2fsprogs',
};

/** Additions to a program's environment. */
type Variables = Readonly<Record<string, string>>;

/** The PATH of a service or a user may lack the system's directories. */
const SYSTEM_PATH = '/usr/sbin:/sbin:/usr/bin:/bin';
/** The host's files, for a container that sees the host's processes. */
const HOST_ROOT = '/proc/1/root';

/** The words that run a program: this system's own, or else the host's, which an image without e2fsprogs needs. Throws ENOTSUP. */
export function commandOf(program: string): [string, ...string[]] {
  const places = `${process.env['PATH'] ?? ''}:${SYSTEM_PATH}`.split(':').filter(isAbsolute);
  const paths = places.map((directory) => join(directory, program));
  const own = paths.find((path) => existsSync(path));
  if (own !== undefined) return [own];
  const lent = program in PACKAGES && paths.find((path) => existsSync(join(HOST_ROOT, path)));
  if (lent) return [...commandOf('chroot'), HOST_ROOT, lent];
  const advice = `install ${PACKAGES[program] ?? 'util-linux and coreutils, or busybox,'} on this host`;
  throw new HoldfastError('ENOTSUP', `the program '${program}' is missing: ${advice}`);
}

/**
 * Runs a program to its end, and resolves to its status and all that it printed. ENOTSUP when it is not installed, and
 * UNKNOWN_OUTCOME when it could not be started or was killed.
 */
export async function tryProgram(
  [program = '', ...args]: readonly string[],
  variables: Variables = {},
): Promise<{
  readonly status: number;
  readonly output: string;
}> {
  const [file, ...before] = commandOf(program);
  const options = { env: { ...variables, PATH: SYSTEM_PATH, LC_ALL: 'C' }, maxBuffer: 2 ** 26 };
  return new Promise((resolve, reject) => {
    execFile(file, [...before, ...args], options, (cause, stdout, stderr) => {
      const output = `${stdout}${stderr}`.trim().replaceAll(/\s+/g, ' ').slice(-1_000);
      const status = cause === null ? 0 : cause.code;
      if (typeof status === 'number') resolve({ status, output });
      else reject(new HoldfastError('UNKNOWN_OUTCOME', `${program} did not finish`, { cause }));
    });
  });
}

/** As {@link tryProgram}, and CONFLICT with the program's words when it fails. */
export async function runProgram(command: readonly string[], variables?: Variables): Promise<void> {
  const { status, output } = await tryProgram(command, variables);
  if (status !== 0) throw new HoldfastError('CONFLICT', `'${command.join(' ')}' failed: ${output}`);
}
