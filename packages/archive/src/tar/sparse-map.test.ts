import { expect, it } from 'vitest';
import { ARCHIVE_LIMITS } from '../limits.ts';
import { stretchesOf } from './sparse-map.ts';

it('leaves space in the list for the empty stretch that marks a hole at the end', () => {
  const { stretchesMax } = ARCHIVE_LIMITS;
  const page = (_: unknown, nth: number) => ({ offset: nth * 8_192, length: 4_096 });
  const ranges = Array.from({ length: stretchesMax }, page);
  expect(stretchesOf(ranges, 2 ** 32)?.length).toBeLessThan(stretchesMax);
});
