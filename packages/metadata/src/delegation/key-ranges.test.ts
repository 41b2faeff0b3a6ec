import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { KeyRanges } from './key-ranges.ts';

const key = (value: number): string => value.toString().padStart(3, '0');

it('knows exactly the keys of the ranges that were added', async () => {
  const range = fc.tuple(fc.nat(60), fc.integer({ min: 1, max: 12 }));
  await fc.assert(
    fc.property(fc.array(range, { maxLength: 30 }), (added) => {
      const ranges = new KeyRanges();
      const known = new Set<number>();
      for (const [from, length] of added) {
        ranges.add(key(from), key(from + length));
        for (let at = from; at < from + length; at++) known.add(at);
      }
      for (let at = 0; at < 80; at++) {
        let end = at;
        while (known.has(end)) end++;
        expect(ranges.endFrom(key(at))).toBe(end === at ? undefined : key(end));
      }
    }),
  );
});
