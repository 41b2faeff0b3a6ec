import { expect, it } from 'vitest';
import { parseDuration, parseSize } from './quantities.ts';

it('durations and sizes are read as people write them', () => {
  expect(['500ms', '1.5s', '10m', '12h', '7d'].map(parseDuration)).toEqual([
    500, 1500, 600_000, 43_200_000, 604_800_000,
  ]);
  expect(['', '5', 's', '5w', '-5s', '99999d'].map(parseDuration)).toEqual(
    Array(6).fill(undefined),
  );
  expect(['0', '1024', '1k', '10G', '10GiB', '10GB', '1.5M'].map(parseSize)).toEqual([
    0,
    1024,
    1024,
    10 * 2 ** 30,
    10 * 2 ** 30,
    10 * 2 ** 30,
    1.5 * 2 ** 20,
  ]);
  expect(['', 'x', '10Q', '1e30', '99999999P'].map(parseSize)).toEqual(Array(5).fill(undefined));
});
