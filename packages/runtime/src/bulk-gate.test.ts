import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { BulkGate } from './bulk-gate.ts';
import { SlowSyncs } from './slow-syncs.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Starts transfers that end when the test says so. Returns the endings of those that have begun. */
function transfers(gate: BulkGate, count: number): (() => void)[] {
  const begun: (() => void)[] = [];
  for (let one = 0; one < count; one++)
    void gate.run(() => new Promise<void>((end) => begun.push(end)));
  return begun;
}

it('holds nothing back while no sync is slow', () => {
  expect(transfers(new BulkGate(), 16)).toHaveLength(16);
});

it('lets one transfer run at a time while syncs are slow, and more again afterwards', async () => {
  const gate = new BulkGate();
  for (let sync = 0; sync < 5; sync++) gate.slowed();
  const begun = transfers(gate, 16);
  expect([begun.length, gate.isYielding]).toEqual([1, true]);
  begun[0]?.();
  await vi.advanceTimersByTimeAsync(0);
  expect(begun).toHaveLength(2);
  await vi.advanceTimersByTimeAsync(1_000);
  expect([begun.length, gate.isYielding]).toEqual([6, false]);
});

it('takes a sync for slow by what is usual on this disk, and gets used to a slower one', () => {
  const [fast, slow] = [new SlowSyncs(), new SlowSyncs()];
  expect([0.3, 0.5, 1.5, 12].map((ms) => fast.took(ms))).toEqual([false, false, false, true]);
  expect([8, 12, 20, 60].map((ms) => slow.took(ms))).toEqual([false, false, false, true]);
  expect(Array.from({ length: 2_000 }, () => fast.took(12)).at(-1)).toBe(false);
});
