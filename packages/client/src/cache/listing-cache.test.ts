import { expect, it } from 'vitest';
import { ListingCache } from './listing-cache.ts';

it('tells where a listing ends of which it has only the first page', () => {
  const cache = new ListingCache();
  const directory = { volume: 1, attributes: { ino: 1 } } as never;
  const attributes = { ino: 2 } as never;
  cache.add(directory, 0, {
    entries: [{ name: 'a', cookie: 1, attributes }],
    end: false,
    nextCookie: 99,
  });
  expect(cache.page(directory, { after: 0, count: 1 }, () => attributes)?.nextCookie).toBe(99);
});

it('offers a listing for mending only within its era: after a rollback, cookies are given again', () => {
  const cache = new ListingCache();
  const inEra = (era: number) => ({ volume: 1, attributes: { ino: 1 }, era }) as never;
  cache.setWhole(inEra(1), []);
  expect([cache.outdated(inEra(1)), cache.outdated(inEra(2))]).toEqual([[], undefined]);
});
