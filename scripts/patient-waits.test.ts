import { expect, it, vi } from 'vitest';

it.for(['waitFor', 'waitUntil'] as const)(
  'vi.%s waits for longer than the second that vitest gives it',
  async (wait) => {
    let looks = 0;
    const isLate = (): boolean => {
      if (++looks > 2) return true;
      if (wait === 'waitFor') throw new Error('not yet');
      return false;
    };
    expect(await vi[wait](isLate, { interval: 600 })).toBe(true);
  },
);
