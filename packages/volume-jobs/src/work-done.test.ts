import { noneRestored } from '@holdfast/backup';
import { expect, it } from 'vitest';
import { backedUp, belowRoot, restoredSoFar } from './work-done.ts';

it('ends at what is expected of a root with two directories and three files', () => {
  const expected = { files: belowRoot(6), bytes: 9 };
  expect(backedUp({ files: 3, directories: 3, bytesDone: 9 })).toEqual(expected);
  const counts = { ...noneRestored(), files: 2, skippedFiles: 1, directories: 2, bytesDone: 9 };
  expect(restoredSoFar(counts)).toEqual(expected);
});
