import type { CopyCondition } from '@holdfast/chunk-store';
import type { PeerNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { isCovered } from './coverage.ts';

const COPY: CopyCondition = { condition: 'good', copies: 3 };
const MISSING: CopyCondition = { condition: 'missing' };

function part(index: number, condition: 'good' | 'damaged' = 'good'): CopyCondition {
  return { condition, copies: 3, part: { index, data: 2, parity: 1 } };
}

/** Peers 1 to 3 stay, and the fourth leaves. */
function mayLeave(...held: (CopyCondition | undefined)[]): boolean {
  const found = new Map(held.map((one, at) => [(at + 1) as PeerNumber, one]));
  return isCovered([1, 2, 3] as PeerNumber[], found);
}

it('lets a host go when the others have each part, or a copy in its place', () => {
  expect(mayLeave(part(0), part(1), part(2), part(2))).toBe(true);
  expect(mayLeave(part(0), COPY, part(2), part(1))).toBe(true);
});

it('keeps a host whose part the others lack, have twice another for, or have damaged', () => {
  expect(mayLeave(part(0), part(1), MISSING, part(2))).toBe(false);
  expect(mayLeave(part(0), part(1), part(1), part(2))).toBe(false);
  expect(mayLeave(part(0), part(1), part(2, 'damaged'), part(2))).toBe(false);
});

it('keeps it while a host is silent', () => {
  expect(mayLeave(part(0), part(1), undefined, part(2))).toBe(false);
});
