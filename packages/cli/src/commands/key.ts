import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { dataOfAddedDisks } from '@holdfast/control/space/host-directories';
import { changeKey, encryptionOf, unlockDirectory } from '@holdfast/encryption';
import { isLocked } from '@holdfast/encryption/locked';
import { HoldfastError } from '@holdfast/protocol';
import { unseenNote } from '@holdfast/volume-jobs/container-files';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { type KeyOptions, keySourceOf, withKeyOptions } from '../key-options.ts';
import { table } from '../output.ts';

interface ChangeOptions extends KeyOptions {
  readonly newKeyFile?: string;
  readonly newKeyCommand?: string;
}

const DIRECTORIES =
  "\nWithout a directory, it works on this host's data directory and added disks. The peer need not run.";

/** `holdfast key …` */
export function addKey(program: Command): void {
  const key = program
    .command('key')
    .description("unlock this host's encrypted data, or change its key");
  key
    .command('show [directory...]')
    .description('show what encrypts the data, and whether it is locked')
    .addHelpText('after', DIRECTORIES)
    .action(async (given: string[], _options: unknown, command: Command) => {
      show(command, await directoriesOf(command, given));
    });
  withKeyOptions(key.command('unlock [directory...]'), 'unlock')
    .description(
      'give the kernel the key, until the disk is unmounted; a peer that waits for it starts',
    )
    .addHelpText('after', DIRECTORIES)
    .action(async (given: string[], options: KeyOptions, command: Command) => {
      const source = await keySourceOf(options);
      if (given.length === 0) await unlockDirectory(contextOf(command).dataDirectory, source);
      const directories = await directoriesOf(command, given);
      for (const directory of directories) await unlockDirectory(directory, source);
      show(command, directories);
    });
  withKeyOptions(
    key.command('change [directory...]'),
    'if the host does not know the present key, open the data',
  )
    .description('replace the key without downtime; the data is not rewritten')
    .option('--new-key-file <file>', "the new key is in this file; '-' reads standard input")
    .option('--new-key-command <command>', 'this shell command prints the new key')
    .addHelpText('after', DIRECTORIES)
    .action(change);
}

async function change(given: string[], options: ChangeOptions, command: Command): Promise<void> {
  const { newKeyFile: keyFile, newKeyCommand: keyCommand } = options;
  const source = await keySourceOf({
    ...(keyFile && { keyFile }),
    ...(keyCommand && { keyCommand }),
  });
  if (source === undefined)
    throw new HoldfastError(
      'BAD_REQUEST',
      'name the new key with --new-key-file or --new-key-command',
    );
  const old = await keySourceOf(options);
  if (given.length === 0) await unlockDirectory(contextOf(command).dataDirectory, old);
  const all = await directoriesOf(command, given);
  const keyed = all.filter((directory) => encryptionOf(directory) === 'fscrypt');
  const directories = given.length === 0 && keyed.length > 0 ? keyed : all;
  await changeKey(directories, source, old);
  contextOf(command).output.result({ changed: directories }, () =>
    directories.map((directory) => `${directory} opens only with the new key from now on`),
  );
}

/** Those that are given, or all of this host. Throws NOT_FOUND. */
async function directoriesOf(command: Command, given: readonly string[]): Promise<string[]> {
  const { dataDirectory } = contextOf(command);
  // A disk that is not mounted is an error: it would keep the old key unnoticed.
  const directories =
    given.length > 0 ? given : [dataDirectory, ...(await dataOfAddedDisks(dataDirectory))];
  const missing = directories.find(
    (path) => !statSync(path, { throwIfNoEntry: false })?.isDirectory(),
  );
  if (missing === undefined) return directories.map((path) => resolve(path));
  throw new HoldfastError('NOT_FOUND', `there is no directory ${missing}${unseenNote()}`);
}

function show(command: Command, directories: readonly string[]): void {
  const states = directories.map((directory) => ({
    directory,
    encryption: encryptionOf(directory),
    isLocked: isLocked(directory),
  }));
  contextOf(command).output.result(states, () =>
    table(
      ['DIRECTORY', 'ENCRYPTION', 'STATE'],
      states.map((one) => [one.directory, one.encryption, one.isLocked ? 'locked' : 'open']),
    ),
  );
}
