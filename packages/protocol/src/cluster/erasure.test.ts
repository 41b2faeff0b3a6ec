import { expect, test } from 'vitest';
import { codeForLength, codeText, whyNoCode, widestCode } from './erasure.ts';

const hostsIn = (zones: string) => Array.from(zones, (zone) => ({ zone }));

test.for([
  ['abc', 1, '2+1'],
  ['abcd', 2, '2+2'],
  ['abcdef', 2, '4+2'],
  ['abcdefgh', 1, '4+1'],
  ['aabbcc', 1, '2+1'],
  ['aaaaa', 2, '3+2'],
] as const)('hosts in the zones %s have for erasure=%i the code %s', ([zones, parity, text]) => {
  const code = widestCode(hostsIn(zones), parity);
  expect(code && codeText(code)).toBe(text);
});

test('a cluster that is too small is told what it lacks', () => {
  expect(whyNoCode(hostsIn('abc'), 2)).toMatch(/needs 4 hosts .* has 3 hosts$/);
  expect(whyNoCode(hostsIn('aabb'), 1)).toMatch(/needs 3 zones .* has 2 zones$/);
  expect(whyNoCode(hostsIn('a'), 0)).toBeUndefined();
});

test('a short chunk has no empty part, and one of a single block has none at all', () => {
  const dataParts = (blocks: number) =>
    codeForLength({ data: 4, parity: 2 }, blocks * 65_536)?.data;
  expect([1, 1.01, 3, 4, 5, 7, 9, 64].map(dataParts)).toEqual([undefined, 2, 3, 4, 3, 4, 3, 4]);
});
