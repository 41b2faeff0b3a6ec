import type { Operation } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { takesRoom } from './takes-room.ts';

it('keeps the reserve for removals, and for writes that programs were already told of', () => {
  const write = { op: 'write-extents' };
  const operations = [write, { op: 'unlink' }, { op: 'batch', steps: [{ operation: write }] }];
  expect((operations as Operation[]).map(takesRoom)).toEqual([true, false, false]);
});
