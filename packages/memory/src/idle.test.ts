import { expect, it } from 'vitest';
import { IdleWatch } from './idle.ts';

const MIB = 2 ** 20;

it('gives memory back only after three idle looks in a row', () => {
  const watch = new IdleWatch();
  const parts = [0, 0, 0.5, 0, 0, 0];
  expect(parts.map((part) => watch.looked(part, 500 * MIB)).indexOf(true)).toBe(5);
});

it('does so again only when the process has grown', () => {
  const watch = new IdleWatch();
  watch.gaveBack(100 * MIB);
  const sizes = [100, 101, 102, 103, 80, 100];
  expect(sizes.map((mib) => watch.looked(0, mib * MIB)).indexOf(true)).toBe(5);
});
