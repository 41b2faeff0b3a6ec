import { expect, it } from 'vitest';
import { withoutNewNames } from './directories.ts';

it('ends a listing at the names that were there when it began, or was rewound', () => {
  const state = { listingEnds: new Map<number, number>() };
  const listed = (offset: bigint, cookies: number[], nextCookie?: number): number[] => {
    const page = {
      entries: cookies.map((cookie) => ({ cookie })),
      end: nextCookie === undefined,
      nextCookie,
    };
    return withoutNewNames(page as never, { handle: 2, offset }, state).map(({ cookie }) => cookie);
  };
  expect(listed(0n, [1, 2])).toEqual([1, 2]);
  // The caller had space for one only.
  expect(listed(3n, [2, 3])).toEqual([2]);
  expect(listed(0n, [1, 2, 3], 6)).toEqual([1, 2, 3]);
  expect(listed(5n, [4, 5, 6])).toEqual([4, 5]);
});
