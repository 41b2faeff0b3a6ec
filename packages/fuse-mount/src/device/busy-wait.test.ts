import { beforeEach, expect, it } from 'vitest';
import { BusyWait } from './busy-wait.ts';

const TURN_MS = 0.01;
let nowMs: number;
let next: (() => void) | undefined;
let wait: BusyWait;

beforeEach(() => {
  nowMs = 1;
  next = undefined;
  wait = new BusyWait({
    nowMs: () => nowMs,
    nextTurn: (call) => {
      if (next !== undefined) throw new RangeError('two turns at once');
      next = call;
    },
  });
});

/** Answers a request, and gets the next one after `gapMs`. Gives the turns for which the loop stayed awake. */
function turnsUntilRequest(gapMs: number): number {
  wait.answered();
  const atMs = nowMs + gapMs;
  let turns = 0;
  for (; next !== undefined && nowMs + TURN_MS <= atMs; turns++) {
    const call = next;
    next = undefined;
    nowMs += TURN_MS;
    call();
  }
  nowMs = atMs;
  wait.requested();
  return turns;
}

/** How many of so many replies the loop stayed awake after. */
function waitsOf(replies: number, gapMs: number): number {
  return Array.from({ length: replies }, () => turnsUntilRequest(gapMs)).filter(Boolean).length;
}

it('stays awake after each reply while requests come at once', () => {
  expect(waitsOf(100, 0.035)).toBe(100);
});

it('lets the loop sleep when no request comes', () => {
  expect(turnsUntilRequest(1_000)).toBeLessThan(10);
  expect(next).toBeUndefined();
});

it('seldom waits for a slow program, and again for a quick one', () => {
  expect(waitsOf(1_000, 5)).toBeLessThan(25);
  waitsOf(65, 0.035);
  expect(waitsOf(100, 0.035)).toBe(100);
});
