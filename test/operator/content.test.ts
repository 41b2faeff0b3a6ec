import { expect, test } from 'vitest';
import { contentOf, dataOf, differenceOf } from './content.ts';

const data = { length: 6, seed: 1 };

test('what a truncation has cut off is a hole when the file grows again', () => {
  const content = contentOf([{ offset: 0, data }, { offset: 2 }, { offset: 4, data }]);
  expect(content).toEqual(
    Buffer.concat([dataOf(data).subarray(0, 2), Buffer.alloc(2), dataOf(data)]),
  );
});

test.each([
  [{ one: dataOf(data) }, undefined],
  [{}, "lacks the file 'one'"],
  [{ one: dataOf(data), two: dataOf(data) }, "has a file 'two' that it must not have"],
  [{ one: dataOf(data).subarray(1) }, "has 5 bytes in 'one', and must have 6"],
  [{ one: dataOf(data).fill(0, 3) }, "has other bytes in 'one', from 3 on"],
])('files are compared by name, size and bytes: %#', (found, difference) => {
  const files = { one: [{ offset: 0, data }] };
  expect(differenceOf(new Map(Object.entries<Buffer>(found)), files)).toBe(difference);
});
