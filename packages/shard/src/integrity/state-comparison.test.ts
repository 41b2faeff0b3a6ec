import type { DigestValue } from '@holdfast/state-store';
import { expect, test } from 'vitest';
import { type DigestMark, outvotedAt } from './state-comparison.ts';

const [good, bad, worse]: DigestValue[] = [
  [3, 1, 1],
  [3, 1, 2],
  [2, 9, 9],
] as const;
const marks = (...all: (readonly [number, DigestValue | undefined])[]): DigestMark[] =>
  all.map(([index, digest]) => [index, digest!]);

test('who differs from more than half of all voters at the same entry is outvoted', () => {
  const others = [marks([1024, good], [1100, good]), marks([1024, good])];
  expect(outvotedAt(marks([1024, bad]), others, 3)).toBe(1024);
  expect(outvotedAt(marks([1024, good]), others, 3)).toBeUndefined();
});

test('nobody is outvoted by half, by those at other entries, or when all differ', () => {
  expect(outvotedAt(marks([1024, bad]), [marks([1024, good])], 3)).toBeUndefined();
  expect(
    outvotedAt(marks([1024, bad]), [marks([2048, good]), marks([2048, good])], 3),
  ).toBeUndefined();
  const others = [marks([1024, good]), marks([1024, worse])];
  expect(outvotedAt(marks([1024, bad]), others, 3)).toBeUndefined();
});
