/** Reads the password of a repository as restic 0.18 does (`resolvePassword` in cmd/restic/global.go), so that both open it. */
import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { describeFailure, HoldfastError } from '@holdfast/protocol';
import { decodeText, savedBytes } from '@holdfast/protocol/saved-text';
import { unseenNote } from '../container-files.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** What may open a repository. */
export interface Passwords {
  readonly password: string;
  /** Why restic would take another password from the same source. No new key is made for such a one. */
  readonly flaw?: string;
  /** What feature levels 1 and 2 took from the same sources, where that differs. Their repositories have it. */
  readonly earlier?: { readonly password: string; readonly flaw: string };
}

/** Go's `strings.TrimSpace`, which differs from `trim` in U+0085 and U+FEFF. */
const OUTER_SPACE = /^\p{White_Space}+|\p{White_Space}+$/gu;

/** The file with the password, if it comes from one. A file goes before a variable, and our own names before restic's. */
export function passwordFileOf(given: string | undefined, env: Environment): string | undefined {
  if (given !== undefined) return given;
  const restics = env['HOLDFAST_BACKUP_PASSWORD'] ? undefined : env['RESTIC_PASSWORD_FILE'];
  return env['HOLDFAST_BACKUP_PASSWORD_FILE'] || restics || undefined;
}

/** From a file or the environment, never from the command line. Throws BAD_CONFIG without one. */
export async function passwordsOf(
  { passwordFile }: { readonly passwordFile?: string },
  env: Environment = process.env,
): Promise<Passwords> {
  const file = passwordFileOf(passwordFile, env);
  const variable = env['HOLDFAST_BACKUP_PASSWORD'] || env['RESTIC_PASSWORD'];
  if (file === undefined) return inVariable(variable, env);
  if (passwordFile !== undefined || !variable) return inFile(file);
  const flaw = `its password is that of the variable, and restic prefers the file ${file}`;
  // With the variable, the file was never read.
  const read = await inFile(file).catch((error: unknown) => ({
    password: variable,
    flaw: describeFailure(error),
  }));
  const { earlier: _, ...now } = read as Passwords;
  return now.password === variable ? now : { ...now, earlier: { password: variable, flaw } };
}

function inVariable(password: string | undefined, env: Environment): Passwords {
  if (!password)
    throw new HoldfastError(
      'BAD_CONFIG',
      'no password of the repository; set HOLDFAST_BACKUP_PASSWORD, or name a file with --password-file',
    );
  if (password.includes('\uFFFD')) return { password, flaw: 'the password is not in UTF-8' };
  if (env['HOLDFAST_BACKUP_PASSWORD'] || !env['RESTIC_PASSWORD_COMMAND']) return { password };
  return { password, flaw: 'restic prefers RESTIC_PASSWORD_COMMAND, which Holdfast does not run' };
}

async function inFile(file: string): Promise<Passwords> {
  const bytes = await savedBytes(createReadStream(file), file).catch((cause: unknown) => {
    if (cause instanceof HoldfastError) throw cause;
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new HoldfastError('BAD_CONFIG', `cannot read the password: ${why}${unseenNote()}`, {
      cause,
    });
  });
  const whole = decodeText(bytes).replace(OUTER_SPACE, '');
  const [line = ''] = bytes.toString().split(/\r?\n/, 1);
  if (whole === '' && line === '')
    throw new HoldfastError('BAD_CONFIG', `the password file ${file} is empty`);
  if (whole === '') return { password: line, flaw: `the password in ${file} has only blanks` };
  const isText = isUtf8(bytes) || !whole.includes('\uFFFD');
  const flaw = `its password is the first line of ${file} as it stands, and restic takes the whole text without blanks at its ends`;
  return {
    password: whole,
    ...(!isText && { flaw: `${file} is not in UTF-8; save it so, or use only ASCII in it` }),
    ...(line !== whole && line !== '' && { earlier: { password: line, flaw } }),
  };
}

/** The password for a new key. Throws BAD_CONFIG if restic would take another. */
export function newPassword({ password, flaw }: Passwords): string {
  if (flaw === undefined) return password;
  throw new HoldfastError('BAD_CONFIG', `restic could not use this password: ${flaw}`);
}

/**
 * Why a password that the cluster keeps may not be what restic reads from the file that it came from. The file is unknown, so
 * this goes by the traces of a first line: `openssl rand -base64` breaks its lines after 64 characters, and `base64` after 76.
 */
export function doubtAboutKept(password: string): string | undefined {
  if (password !== password.replace(OUTER_SPACE, '') || /^\uFEFF|\uFFFD/.test(password))
    return 'its password has blanks at an end, or bytes that restic does not read so from a file';
  const isLine = /^[A-Za-z0-9+/]{64}(?:[A-Za-z0-9+/]{12})?$/.test(password);
  return isLine && !/^[0-9a-f]+$/i.test(password)
    ? 'its password looks like the first line of a longer file, of which restic takes all'
    : undefined;
}
