import { expect, it } from 'vitest';
import { holdingsText } from './peer-holdings.ts';

it.each([
  [{ partitions: 120, shards: 1 }, '120 partitions and 1 shard'],
  [{ partitions: 1, shards: 0 }, '1 partition'],
  [{ partitions: 0, shards: 2 }, '2 shards'],
  [{ partitions: 0, shards: 0 }, 'nothing'],
])('what a peer still has is said without what it has not: %o', (held, text) => {
  expect(holdingsText(held)).toBe(text);
});
