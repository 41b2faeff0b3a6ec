/** Tells whether a directory is encrypted and lacks its key. Every command loads this, so it needs little. */
import { closeSync, constants, openSync } from 'node:fs';
import { HoldfastError } from '@holdfast/protocol';
import { hasKey, type KeyIdentifier, policyKey } from './fscrypt.ts';

/** The key of a directory that fscrypt encrypts, and whether the kernel lacks it. */
export interface DirectoryKeyState {
  readonly identifier: KeyIdentifier;
  readonly isLocked: boolean;
}

/** Undefined for a plain directory, and for one that cannot be opened: whoever uses it will be told why. */
export function keyStateOf(path: string): DirectoryKeyState | undefined {
  let fd: number | undefined;
  try {
    fd = openSync(path, constants.O_DIRECTORY);
    const identifier = policyKey(fd);
    return identifier === undefined ? undefined : { identifier, isLocked: !hasKey(fd, identifier) };
  } catch {
    return undefined;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/** Whether the directory shows only cipher text. */
export function isLocked(path: string): boolean {
  return keyStateOf(path)?.isLocked === true;
}

/** What is said of a locked directory, as EACCES. `why` tells why its key is not there. */
export function lockedError(
  path: string,
  why = 'it is encrypted, and its key has not been given since its disk was mounted',
): HoldfastError {
  return new HoldfastError(
    'EACCES',
    `${path} is locked: ${why}; 'holdfast key unlock ${path}' tries again, and takes --key-file or --key-command`,
    { detail: { locked: path } },
  );
}

/** Throws {@link lockedError} for a locked directory. */
export function refuseLocked(path: string): void {
  if (isLocked(path)) throw lockedError(path);
}
