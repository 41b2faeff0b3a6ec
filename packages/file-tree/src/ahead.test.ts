import { expect, it } from 'vitest';
import { ahead } from './ahead.ts';

/** All that is yielded, and then what is thrown. */
async function outcomeOf(results: AsyncIterable<number>): Promise<unknown[]> {
  const outcome: unknown[] = [];
  try {
    for await (const result of results) outcome.push(result);
  } catch (error) {
    outcome.push(error);
  }
  return outcome;
}

const failure = new Error('unreadable');

it.each([1, 2, 8])(
  'yields every item before a failure of the source, %i at a time',
  async (max) => {
    function* items(): Generator<number> {
      yield* [1, 2, 3];
      throw failure;
    }
    expect(await outcomeOf(ahead(items(), async (n) => n, max))).toEqual([1, 2, 3, failure]);
  },
);

it.each([1, 2, 8])(
  'ends at an item that fails and closes the source, %i at a time',
  async (max) => {
    const items = (function* () {
      yield* [1, 2, 3, 4, 5];
    })();
    const prepare = (n: number) => (n === 2 ? Promise.reject(failure) : Promise.resolve(n));
    expect(await outcomeOf(ahead(items, prepare, max))).toEqual([1, failure]);
    expect(items.next().done).toBe(true);
  },
);
