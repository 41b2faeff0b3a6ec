import { expect, it, onTestFinished, vi } from 'vitest';
import { SilenceWatch } from './silence-watch.ts';

/** A connection whose other end answers pings until it dies. */
function watched() {
  vi.useFakeTimers();
  const state = { isAwaited: false, isAlive: true, pings: 0, deadAtMs: 0 };
  const watch = new SilenceWatch({
    restMs: 20_000,
    isAwaited: () => state.isAwaited,
    isPaused: () => false,
    send: () => {
      state.pings += 1;
      if (state.isAlive) watch.heard();
    },
    onDead: () => {
      state.deadAtMs = performance.now();
    },
  });
  onTestFinished(() => void vi.useRealTimers());
  return { watch, state };
}

it('pings seldom while nobody waits, and still finds a dead end', () => {
  const { state } = watched();
  vi.advanceTimersByTime(600_000);
  expect([state.pings <= 30, state.deadAtMs]).toEqual([true, 0]);
  state.isAlive = false;
  vi.advanceTimersByTime(25_000);
  expect(state.deadAtMs).toBeGreaterThan(0);
});

it.each([
  [100, 4_200],
  [10_100, 13_000],
])('gives up a dead end that is called after %i ms of silence at %i ms', (callMs, deadAtMs) => {
  const { watch, state } = watched();
  state.isAlive = false;
  vi.advanceTimersByTime(callMs);
  state.isAwaited = true;
  watch.awaited();
  vi.advanceTimersByTime(60_000);
  expect(state.deadAtMs).toBe(deadAtMs);
});

it('keeps an end that answers pings during a long call', () => {
  const { watch, state } = watched();
  state.isAwaited = true;
  watch.awaited();
  vi.advanceTimersByTime(600_000);
  expect(state.deadAtMs).toBe(0);
});
