import { randomBytes } from 'node:crypto';
import { addressOf } from '@holdfast/linux/memory';
import { expect, it } from 'vitest';
import { DirectMemory } from './direct-memory.ts';

it('begins as far into a page as the write into a block, whatever it held before', () => {
  const memory = new DirectMemory();
  for (const length of [512, 4096, 2 ** 20, 2 ** 21, 1024]) {
    for (const position of [0, 512, 3584, 4096, 2 ** 32 + 1024]) {
      const parts = [randomBytes(7), randomBytes(length - 7)];
      const joined = memory.joined(parts, position);
      expect(Number(addressOf(joined) % 4096n)).toBe(position % 4096);
      expect(joined.equals(Buffer.concat(parts))).toBe(true);
    }
  }
});
