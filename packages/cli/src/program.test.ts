import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { makeProgram } from './program.ts';
import { runLine } from './testing/run-line.ts';

function below(command: Command): Command[] {
  return command.commands.flatMap((sub) => [sub, ...below(sub)]);
}

it('no command has an option of the same name as a global one, which would take it away', async () => {
  const program = await makeProgram();
  const global = new Set(program.options.map(({ long }) => long));
  for (const command of below(program)) {
    const hidden = command.options.filter(({ long }) => global.has(long));
    expect([command.name(), hidden.map(({ flags }) => flags)]).toEqual([command.name(), []]);
  }
});

it('a line loads what it names and nothing else, and is told the same as when all is loaded', async () => {
  const all = await makeProgram();
  for (const command of all.commands) {
    const name = command.name();
    if (name === 'help') continue;
    const words = ['--data', 'status', '--json', '--host=volume', name, '--help'];
    const { commands } = await makeProgram(words);
    expect(commands.length).toBeLessThan(4);
    const found = commands.find((other) => other.name() === name);
    expect(found?.helpInformation()).toBe(command.helpInformation());
  }
});

it.each([[], ['--help'], ['help', 'status'], ['stat'], ['--jsn', 'status'], ['toString']])(
  'the line %j loads all',
  async (...words) => {
    const { commands } = await makeProgram(words);
    expect(commands).toHaveLength((await makeProgram()).commands.length);
  },
);

it.each([
  ['backup forget --keep-tag --dry-run', '--keep-tag has no value before --dry-run'],
  ['backup restore latest --to v --exclude -n', '--exclude has no value before -n'],
  ['backup forget --keep-tag --volume=v', '--keep-tag has no value'],
  ['backup restore latest -r r --to v --overwrite --host a:1', 'leave out --host'],
  ['token create --expires=', '--expires is empty'],
  ['backup forget -r r --keep-last 1 --host holdfast-1', 'use --hostname'],
  ['backup schedule set v @daily --keep-all --keep-last 1', 'either --keep-all'],
  ['backup restore latest -r r --to :/d', 'names no volume'],
  ['trash empty --number 2', "needs the volume's name"],
  ['volume create v --shard 1 --import-volume old', 'cannot be used with'],
])("refuses '%s', of which a part would be ignored", async (line, text) => {
  const words = ['--data', '/nonexistent', ...line.split(' ')];
  const program = await makeProgram(words);
  await expect(program.parseAsync(words, { from: 'user' })).rejects.toThrow(text);
});

it.each([
  ['photos.tar.zst copy', "the archive comes last: 'holdfast volume import copy photos.tar.zst'"],
  ['copy photos.tar.zst', 'there is no file photos.tar.zst'],
])("says what is wrong with 'volume import %s'", async (words, text) => {
  await expect(runLine('/nonexistent', `volume import ${words}`)).rejects.toThrow(text);
});
