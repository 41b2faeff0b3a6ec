import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { assignParts, type CopyOrPart, lossesTolerated } from './chunk-safety.ts';
import { codeText } from './erasure.ts';

const CODES = [
  { data: 2, parity: 1 },
  { data: 3, parity: 2 },
  { data: 4, parity: 2 },
];
const partOf = (code: (typeof CODES)[number]) =>
  fc.nat(code.data + code.parity - 1).map((index) => ({ part: { ...code, index } }));
const anyHeld: fc.Arbitrary<CopyOrPart> = fc.oneof(fc.constant({}), ...CODES.map(partOf));

function canRead(held: readonly CopyOrPart[]): boolean {
  const indexes = (code: string) =>
    new Set(held.flatMap(({ part }) => (part && codeText(part) === code ? part.index : [])));
  return held.some(({ part }) => !part || indexes(codeText(part)).size >= part.data);
}

test('the losses that a chunk tolerates are those that trying each set of hosts finds', async () => {
  await fc.assert(
    fc.property(fc.array(anyHeld, { maxLength: 8 }), (held) => {
      const sets = Array.from({ length: 2 ** held.length }, (_, bits) =>
        held.filter((_one, at) => bits & (1 << at)),
      );
      const fatal = sets.filter((left) => !canRead(left)).map((left) => held.length - left.length);
      expect(lossesTolerated(held)).toBe(Math.min(...fatal) - 1);
    }),
    { numRuns: 300 },
  );
});

test('each place gets another part, in whatever order the places are filled', async () => {
  const code = { data: 4, parity: 2 };
  const rows = fc.array(fc.option(anyHeld, { nil: undefined }), { minLength: 6, maxLength: 6 });
  await fc.assert(
    fc.property(rows, fc.nat(5), (row, place) => {
      const indexes = assignParts(code, row);
      expect(indexes.toSorted((a, b) => a - b)).toEqual([0, 1, 2, 3, 4, 5]);
      const filled = row.with(place, { part: { ...code, index: indexes[place] as number } });
      expect(assignParts(code, filled)).toEqual(indexes);
    }),
  );
});
