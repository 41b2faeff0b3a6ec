/** Finds and runs the programs that attaching needs. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';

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
