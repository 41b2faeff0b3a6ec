/** Refuses what an unset variable of a script makes of an option's value, before it can do harm. */
import { HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';

/** Options for which an empty value would pass for "all", "none" or "never". */
const NEVER_EMPTY = new Set(['expires', 'keep-tag', 'path', 'prune', 'tag', 'verify']);

/** For a command and all below it. Commander would take `--dry-run` for the value in `--exclude $UNSET --dry-run`. */
export function refuseMissingValues(command: Command): void {
  const flags = new Set(command.options.flatMap(({ long, short }) => [long, short]));
  for (const name of command.options.flatMap((option) => (option.required ? option.name() : [])))
    command.on(`option:${name}`, (value: string) => {
      if (flags.has(value.split('=')[0]))
        throw new HoldfastError(
          'BAD_REQUEST',
          `--${name} has no value before ${value}; give one, or leave it out`,
        );
      if (value === '' && NEVER_EMPTY.has(name))
        throw new HoldfastError('BAD_REQUEST', `--${name} is empty; give a value, or leave it out`);
    });
  for (const below of command.commands) refuseMissingValues(below);
}
