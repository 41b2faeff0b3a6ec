/** Options that say where the key of an encrypted directory comes from. */

import { existsSync, readdirSync } from 'node:fs';
import { isMember } from '@holdfast/data-directory/names';
import type { KeySource } from '@holdfast/encryption';
import { HoldfastError } from '@holdfast/protocol';
import { unseenNote } from '@holdfast/volume-jobs/container-files';
import type { Command } from 'commander';

/** What {@link withKeyOptions} adds. */
export interface KeyOptions {
  readonly keyFile?: string;
  readonly keyCommand?: string;
}

/** Adds --key-file and --key-command. `purpose` completes "… with the key in this file". */
export function withKeyOptions(command: Command, purpose: string): Command {
  return command
    .option('--key-file <file>', `${purpose} with the key in this file; '-' reads standard input`)
    .option('--key-command <command>', 'the same with the key that this shell command prints');
}

/** The source that the options name, if any. Throws BAD_REQUEST for both, and for an empty one, which an unset variable leaves. */
export async function keySourceOf({
  keyFile,
  keyCommand,
}: KeyOptions): Promise<KeySource | undefined> {
  if (keyFile === '' || keyCommand === '')
    throw new HoldfastError('BAD_REQUEST', 'the key file or key command is empty; name one');
  const { keySourceIn } = await import('@holdfast/encryption');
  return keySourceIn(keyFile, keyCommand);
}

/** Encrypts a new directory if the options, HOLDFAST_KEY_FILE or HOLDFAST_KEY_COMMAND name a key. Else it unlocks one that is encrypted. */
export async function encryptIfAsked(path: string, options: KeyOptions): Promise<void> {
  const { keySourceIn, refuseForgottenKey, unlockDirectory } = await import('@holdfast/encryption');
  const { HOLDFAST_KEY_FILE: file, HOLDFAST_KEY_COMMAND: command } = process.env;
  const source = (await keySourceOf(options)) ?? keySourceIn(file, command);
  if (source !== undefined) return encrypt(path, source);
  await unlockDirectory(path);
  if (!isMember(path)) await refuseForgottenKey(path);
}

/**
 * Encrypts the data of a disk that is about to be added, with the key of the options. Without one, a new disk gets the key of
 * the data directory, unless LUKS lies beneath it. Throws NOT_FOUND, and as encryptDirectory.
 */
export async function encryptDisk(
  disk: string,
  dataDirectory: string,
  options: KeyOptions,
): Promise<void> {
  const { encryptionOf, keySourceFor } = await import('@holdfast/encryption');
  const given = await keySourceOf(options);
  const source = given ?? (await keySourceFor(dataDirectory));
  if (source === undefined) return;
  if (!existsSync(disk))
    throw new HoldfastError('NOT_FOUND', `there is no directory ${disk}${unseenNote()}`);
  const path = (await import('@holdfast/control/space/host-directories')).dataOfDisk(disk);
  const hasData = existsSync(path) && readdirSync(path).length > 0;
  if (given !== undefined || !(hasData || encryptionOf(disk) === 'luks'))
    await encrypt(path, source);
}

async function encrypt(path: string, source: KeySource): Promise<void> {
  const { encryptDirectory } = await import('@holdfast/encryption');
  await encryptDirectory(path, source).catch((cause: unknown) => {
    const isUnseen = cause instanceof HoldfastError && cause.message.includes('(ENOENT)');
    if (!isUnseen) throw cause;
    throw new HoldfastError(cause.code, `${cause.message}${unseenNote()}`, { cause });
  });
}

/** What a service does first: it waits for as long as its data directory is locked, and logs why. */
export async function awaitKey(dataDirectory: string): Promise<void> {
  const { isLocked } = await import('@holdfast/encryption/locked');
  if (!isLocked(dataDirectory)) return;
  const { untilUnlocked } = await import('@holdfast/encryption');
  const log = (await import('@holdfast/runtime/create-log')).createLog('info');
  await untilUnlocked(dataDirectory, (reason) => log.warn({ event: 'data.locked', reason }));
  log.info({ event: 'data.unlocked' });
}
