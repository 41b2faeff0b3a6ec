import type { Operation, VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { MemoryBudget } from './memory-budget.ts';

const MIB = 2 ** 20;

function begin(): { held: MemoryBudget; forgotten: number[] } {
  const forgotten: number[] = [];
  return { forgotten, held: new MemoryBudget(async (volume) => void forgotten.push(volume)) };
}

it('has the longest unused volume forget its records when all together have too many', () => {
  const { held, forgotten } = begin();
  for (const volume of [1, 2, 3, 1]) held.used(volume as VolumeNumber, 40 * MIB);
  held.used(3 as VolumeNumber, 45 * MIB);
  expect(forgotten).toEqual([]);
  held.used(3 as VolumeNumber, 50 * MIB);
  expect(forgotten).toEqual([2]);
});

it.each([
  { op: 'write-extents', extents: [{ length: MIB, source: { kind: 'inline' } }] },
  { op: 'set-xattr', value: new Uint8Array(MIB) },
])('drops many bytes of $op when another volume is written', (operation) => {
  const { held, forgotten } = begin();
  for (let count = 0; count < 33; count++) held.count(1 as VolumeNumber, operation as Operation);
  expect(forgotten).toEqual([]);
  held.count(2 as VolumeNumber, operation as Operation);
  expect(forgotten).toEqual([1]);
});
