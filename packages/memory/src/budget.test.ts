import { expect, it, onTestFinished, vi } from 'vitest';
import { budgeted, memoryBudget, parseMemory } from './budget.ts';

const GIB = 2 ** 30;

function limitTo(bytes: number): void {
  const limit = vi.spyOn(process, 'constrainedMemory').mockReturnValue(bytes);
  onTestFinished(() => limit.mockRestore());
}

it('takes half of a host of 1 GiB, and what it is told whatever the host has', () => {
  limitTo(GIB);
  expect([memoryBudget(''), memoryBudget('3G')]).toEqual([GIB / 2, 3 * GIB]);
});

it('takes no more than 1 GiB by itself', () => {
  limitTo(64 * GIB);
  expect(memoryBudget('')).toBeLessThanOrEqual(GIB);
});

it('gives the caches only what the processes leave', () => {
  expect([GIB / 2, GIB, 2 * GIB].map((budget) => budgeted(100, budget))).toEqual([20, 100, 260]);
});

it.each(['much', '100M', '1024', '-1G'])('refuses %s, and says what it takes', (text) => {
  expect(() => parseMemory(text)).toThrow(/at least 512 MiB, such as/);
});
