import { expect, it } from 'vitest';
import { runnableTicksOf } from '../device/thread-state.ts';
import { STARVED_MS_MAX, takenIn, UNSEEN_MS } from './woken-callers.ts';

const LOOK_MS = 50;

it.each([
  ['sleeps again', 7, () => undefined, 0],
  ['gets a processor late', 7, (ms: number) => (ms < 1_000 ? 40 : undefined), 1_000],
  ['computes', 7, (ms: number) => 40 + ms / LOOK_MS, 3 * LOOK_MS],
  ['never gets a processor', 7, () => 40, STARVED_MS_MAX],
  ['cannot be seen', 0, () => undefined, UNSEEN_MS],
])('waits for a caller that %s', async (_, pid, ticksAt, waitedMs) => {
  let nowMs = -LOOK_MS;
  const later = (): number => {
    nowMs += LOOK_MS;
    return nowMs;
  };
  await takenIn(pid, 0, { runnableTicksOf: () => ticksAt(nowMs), nowMs: later });
  expect(nowMs).toBe(waitedMs);
});

it('sees the processor time of this thread, and none of one that is not there', () => {
  const { user, system } = process.threadCpuUsage();
  expect(runnableTicksOf(process.pid)).toBeGreaterThan((user + system) / 10_000 - 3);
  expect(runnableTicksOf(2 ** 30)).toBeUndefined();
});
