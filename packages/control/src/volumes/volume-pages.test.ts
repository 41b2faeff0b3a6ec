import type { VolumeRecord } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { volumePage } from './volume-pages.ts';

const all = Array.from(
  { length: 1_500 },
  (_, index) => ({ number: 1_500 - index }) as VolumeRecord,
);

it('leaves no volume out when one is removed between two pages', () => {
  const first = volumePage(all, 0);
  const second = volumePage(all.slice(0, -1), first.next);
  expect([first.next, second.next]).toEqual([1_024, undefined]);
  expect([...first.volumes, ...second.volumes]).toEqual(all.toReversed());
});
