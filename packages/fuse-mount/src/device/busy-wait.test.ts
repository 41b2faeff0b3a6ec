import { beforeEach, expect, it } from 'vitest';
import { BusyWait } from './busy-wait.ts';

/** What a poll for a request takes, directly or by a turn of the loop. */
const LOOK_MS = 0.01;
let nowMs: number;
/** When the next request comes; undefined once it is read. */
let requestAtMs: number | undefined;
let next: (() => void) | undefined;
let looks: number;
let turnsAtMs: number[];
let wait: BusyWait;

beforeEach(() => {
  nowMs = 1;
  next = undefined;
  turnsAtMs = [];
  wait = new BusyWait({
    nowMs: () => nowMs,
    nextTurn: (call) => {
      if (next !== undefined) throw new RangeError('two turns at once');
      next = call;
    },
    readNext: look,
  });
});

function look(): boolean {
  looks += 1;
  nowMs += LOOK_MS;
  if (requestAtMs === undefined || nowMs < requestAtMs) return false;
  requestAtMs = undefined;
  wait.requested();
  return true;
}

/** Answers a request, and gets the next one after `gapMs`. Gives how often it was looked for, before it came or the loop slept. */
function looksUntilRequest(gapMs: number): number {
  looks = 0;
  requestAtMs = nowMs + gapMs;
  wait.answered();
  while (requestAtMs !== undefined && next !== undefined) {
    const call = next;
    next = undefined;
    turnsAtMs.push(nowMs);
    look();
    call();
  }
  if (requestAtMs !== undefined) {
    nowMs = requestAtMs;
    wait.requested();
  }
  return looks;
}

/** How many of so many replies the mount stayed awake after. */
function waitsOf(replies: number, gapMs: number): number {
  return Array.from({ length: replies }, () => looksUntilRequest(gapMs)).filter(Boolean).length;
}

it('stays awake after each reply while requests come at once', () => {
  expect(waitsOf(100, 0.035)).toBe(100);
});

it('reads most of such requests without a turn of the loop', () => {
  waitsOf(100, 0.035);
  expect(turnsAtMs.length).toBeLessThan(20);
});

it('lets the loop turn at least every 0.6 ms, however many requests come', () => {
  waitsOf(1_000, 0);
  const timesMs = [1, ...turnsAtMs, nowMs];
  const gapsMs = timesMs.slice(1).map((atMs, i) => atMs - (timesMs[i] ?? 0));
  expect(Math.max(...gapsMs)).toBeLessThan(0.6);
});

it('lets the loop turn although the clock stands still', () => {
  let reads = 0;
  const readNext = (): boolean => ++reads > 10_000;
  new BusyWait({ nowMs: () => 1, nextTurn: () => {}, readNext }).answered();
  expect(reads).toBe(1_000);
});

it('lets the loop sleep when no request comes', () => {
  expect(looksUntilRequest(1_000)).toBeLessThan(12);
  expect(next).toBeUndefined();
});

it('seldom waits for a slow program, and again for a quick one', () => {
  expect(waitsOf(1_000, 5)).toBeLessThan(25);
  waitsOf(65, 0.035);
  expect(waitsOf(100, 0.035)).toBe(100);
});
