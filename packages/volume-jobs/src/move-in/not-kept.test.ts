import { expect, it } from 'vitest';
import { withNotKept } from './not-kept.ts';
import type { MoveRecord } from './notes.ts';

it('names the first paths of each attribute once, and stays small however many there are', () => {
  let all: MoveRecord['notKept'] = [];
  for (const path of ['a', 'a', 'b', 'c']) all = withNotKept(all, 'times', path);
  expect(all).toEqual([{ what: 'times', paths: ['a', 'b', 'c'], isMore: false }]);
  expect(withNotKept(all, 'times', 'b')).toBe(all);
  expect(withNotKept(all, 'times', 'd')).toEqual([{ ...all[0], isMore: true }]);

  for (let count = 0; count < 1_000; count++)
    all = withNotKept(
      all,
      `xattr ${'x'.repeat(250)}${count % 100}`,
      `${'\x01'.repeat(4_000)}${count}`,
    );
  expect(all.at(-1)).toMatchObject({ what: 'other attributes', isMore: true });
  expect(Buffer.byteLength(JSON.stringify(all))).toBeLessThan(56_000);
});
