import { expect, it } from 'vitest';
import { answering, runLine } from '../testing/run-line.ts';

const TRASH = { volumes: [1, 2].map((number) => ({ number, name: 'db' })) };
const BUSY = { code: 'EBUSY', message: 'it has clones' };

it.each([
  [5, BUSY, '1 volume deleted for good\nkept: it has clones\n'],
  [0, {}, '2 volumes deleted for good\n'],
])('ends with status %i when the last try to delete gets %j', async (status, last, out) => {
  const data = await answering(TRASH, { turn: 7 }, BUSY, {}, last);
  expect(await runLine(data, 'trash empty db')).toEqual({ status, out });
});
