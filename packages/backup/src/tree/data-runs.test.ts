import { expect, it } from 'vitest';
import { dataRuns } from './data-runs.ts';

it.each([
  ['nothing in zeros', 0, 100, [], []],
  ['one run where zeros are short', 0, 200_000, [60_000, 120_000, 180_000], [[0, 200_000]]],
  [
    'two runs around 64 KiB of zeros',
    0,
    69_633,
    [4095, 69_632],
    [
      [0, 4096],
      [69_632, 1],
    ],
  ],
  ['the blocks of the file, not of the blob', 100, 200_000, [81_900], [[81_920, 4096]]],
])('finds %s', (_, start, size, places, runs) => {
  const bytes = new Uint8Array(size);
  for (const at of places) bytes[at] = 1;
  expect(dataRuns(bytes, start).map(({ offset, length }) => [offset, length])).toEqual(runs);
});
