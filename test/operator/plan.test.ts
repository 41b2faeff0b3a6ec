import { expect, test } from 'vitest';
import { plan } from './plan.ts';
import { applicable, parseScript, scriptText } from './script.ts';
import { COMMANDS } from './topics.ts';

const SCRIPTS = Array.from({ length: 120 }, (_, index) => plan(index + 1, 40));

test('a seed always gives the same script, and a longer one goes on from it', () => {
  expect(plan(7, 60).steps.slice(0, 40)).toEqual(SCRIPTS[6]?.steps.slice(0, 40));
});

test('a script is read back as it was written, and all its steps apply', () => {
  for (const script of SCRIPTS.slice(0, 30))
    expect(applicable(parseScript(`# a comment\n${scriptText(script)}`))).toEqual(script);
});

test('each command is given by some seed', () => {
  const lines = SCRIPTS.flatMap(({ steps }) => steps.map(({ line }) => line));
  const given = new Set(lines.map((line) => COMMANDS.find((command) => command.read(line))));
  expect(COMMANDS.filter((one) => !given.has(one)).map(({ template }) => template)).toEqual([]);
});

test.each([
  ['volume create a', "begins with a line such as 'peers 3'"],
  ['peers 1\nvolume melt a', "'volume melt a' is no command"],
])('a script is refused with what is wrong in it: %j', (text, message) => {
  expect(() => parseScript(text)).toThrow(message);
});
