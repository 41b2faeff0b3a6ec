import { expect, it } from 'vitest';
import { commandLine } from './texts.ts';

it('writes a hostile name so that pasting it into a terminal runs nothing', () => {
  expect(commandLine('cp', "it's $(x)")).toBe(`cp 'it'\\''s $(x)'`);
  // Ctrl-C would drop the opening quote, and the line break would run what follows.
  expect(commandLine('cp', 'a\x03reboot\n1')).toBe(`cp 'a'$'\\3''reboot'$'\\12''1'`);
});
