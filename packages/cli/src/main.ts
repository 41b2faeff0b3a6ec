/** The `holdfast` command: parses the line, runs the command, and reports its failure. */
import { flushCompileCache } from 'node:module';
import { watchCaller } from '@holdfast/install/container/caller-watch';
import { warnOfUnclosedFiles } from '@holdfast/memory/unclosed-files';
import { collectSeldom } from '@holdfast/memory/v8-garbage-collection';
import { describeFailure, HoldfastError } from '@holdfast/protocol';
import { type Command, CommanderError } from 'commander';
import { asKnown, EXIT, exitStatusOf, failureAsJson } from './failures.ts';
import { makeProgram } from './program.ts';
import { withHint } from './usage-hints.ts';

/** Milliseconds after which a service has loaded the rest of its modules. */
const LOADED_MS = 10_000;

/** The groups of the commands that move whole volumes. */
const MOVING: ReadonlySet<string> = new Set(['volume', 'backup']);

const json = process.argv.includes('--json');
let program: Command | undefined;

// A full disk under the log, or a terminal that is gone, must not end a service, or keep a command from cleaning up.
process.stderr.on('error', () => {});
warnOfUnclosedFiles();

watchCaller(() => process.kill(process.pid, 'SIGTERM'));

try {
  program = await makeProgram(process.argv.slice(2));
  program.hook('preAction', (_, command) => {
    // The worker does not end with its work.
    if (MOVING.has(groupOf(command).name()) && command.name() !== 'worker') collectSeldom();
  });
  // Node.js saves compiled modules only at an orderly exit, and it is after a kill or a power cut that a quick start matters.
  flushCompileCache();
  setTimeout(flushCompileCache, LOADED_MS).unref();
  await program.parseAsync(process.argv);
} catch (error) {
  if (error instanceof CommanderError && isHelp(error)) {
    // Printed already: asked for it is an answer, in place of a command that is missing it is not.
    if (error.exitCode !== 0) process.exitCode = EXIT.usage;
  } else {
    const known = error instanceof CommanderError ? usageError(error) : asKnown(error);
    console.error(json ? failureAsJson(known) : `holdfast: ${describeFailure(known)}`);
    process.exitCode = exitStatusOf(known);
  }
}

/** The command right below the program. */
function groupOf(command: Command): Command {
  return command.parent?.parent ? groupOf(command.parent) : command;
}

function isHelp({ code }: CommanderError): boolean {
  return ['commander.help', 'commander.helpDisplayed', 'commander.version'].includes(code);
}

/** Commander's complaint in one line, in the words of all other errors. */
function usageError({ message }: CommanderError): HoldfastError {
  const text = message
    .replace(/^error: /, '')
    .replace(/\.$/, '')
    .replaceAll('\n', ' ');
  const command = named(program);
  return new HoldfastError('BAD_REQUEST', `${withHint(command, text)}; see '${command} --help'`);
}

/** The command that the line names, as far as there is one: 'holdfast volume create'. */
function named(command: Command | undefined): string {
  const names = ['holdfast'];
  let found = command;
  for (const word of process.argv.slice(2)) {
    const below = found?.commands.find((candidate) => candidate.name() === word);
    if (below === undefined || word === 'help') continue;
    found = below;
    names.push(word);
  }
  return names.join(' ');
}
