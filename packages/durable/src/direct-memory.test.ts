import { randomBytes } from 'node:crypto';
import { addressOf } from '@holdfast/linux/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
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

it('lets go of a large buffer when only small writes follow', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const memory = new DirectMemory();
  const isLarge = (): boolean => memory.joined([Buffer.alloc(512)], 0).buffer.byteLength >= 2 ** 24;
  for (let burst = 0; burst < 2; burst++) {
    memory.joined([Buffer.alloc(16 * 2 ** 20)], 0);
    vi.advanceTimersByTime(6_000);
    expect(isLarge()).toBe(true);
    vi.advanceTimersByTime(6_000);
    expect(isLarge()).toBe(false);
  }
});
