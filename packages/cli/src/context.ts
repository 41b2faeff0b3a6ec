/** What every command gets: the global options, the output, and calls to the admin API. */
import type { Admin } from '@holdfast/api/client';
import { HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { type AdminTarget, adminAt, startingAdminAt } from './admin.ts';
import { Output } from './output.ts';

/** Options that every command takes. */
interface GlobalOptions {
  readonly json?: boolean;
  readonly data: string;
  readonly host?: string;
}

/** What a command's action works with. */
export interface CommandContext {
  readonly output: Output;
  readonly dataDirectory: string;
  /** Calls the admin API of the local peer, or of --host. */
  readonly admin: Admin;
  /** The same, and waits for a local peer that is starting. */
  readonly startingAdmin: Admin;
}

/** Reads the global options, wherever on the line they were given. */
export function contextOf(
  command: Command,
  patience: Pick<AdminTarget, 'waitMs'> = {},
): CommandContext {
  const options = command.optsWithGlobals<GlobalOptions>();
  if (options.data === '')
    throw new HoldfastError('BAD_REQUEST', '--data is empty; name a directory, or leave it out');
  const target: AdminTarget = {
    ...patience,
    dataDirectory: options.data,
    ...(options.host === undefined ? {} : { host: options.host }),
  };
  return {
    output: new Output(options.json === true),
    dataDirectory: options.data,
    admin: adminAt(target),
    startingAdmin: startingAdminAt(target),
  };
}
