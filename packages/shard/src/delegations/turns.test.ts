import { type SessionId, DELEGATION_TUNING as TUNING } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { Turns } from './turns.ts';

const [A, B, C] = ['a', 'b', 'c'] as SessionId[] as [SessionId, SessionId, SessionId];

/** Has the sessions change the directory often enough, and returns the time afterwards. */
function write(turns: Turns, sessions: readonly SessionId[], everyMs: number): number {
  let nowMs = 0;
  for (let change = 0; change < TUNING.paidChanges; change++) {
    nowMs += everyMs;
    for (const session of sessions) turns.used(session, 1, nowMs);
  }
  return nowMs;
}

it('gives each of three busy writers its turn, one after the other', () => {
  const turns = new Turns();
  let nowMs = write(turns, [A, B, C], 10);
  const order: SessionId[] = [];
  for (let turn = 0; turn < 6; turn++) {
    const next = [A, B, C].filter((session) => turns.isNext(session, nowMs));
    order.push(...next);
    const holder = next[0] as SessionId;
    turns.granted(holder, nowMs);
    expect(turns.areTaken(nowMs)).toBe(true);
    nowMs += TUNING.turnMs;
    turns.used(holder, 100, nowMs);
    turns.returned(nowMs);
    for (const session of [A, B, C]) turns.used(session, 1, nowMs);
  }
  expect(order).toEqual([A, B, C, A, B, C]);
});

it('has no turns for writers that pause, or for one alone', () => {
  const [pausing, alone] = [new Turns(), new Turns()];
  expect(pausing.areTaken(write(pausing, [A, B], TUNING.turnGapMs))).toBe(false);
  expect(alone.areTaken(write(alone, [A], 10))).toBe(false);
});

it('has none while a reader uses the directory', () => {
  const turns = new Turns();
  let nowMs = write(turns, [A, B], 10);
  turns.used(C, 0, nowMs);
  const leftAtMs = nowMs + TUNING.turnUsersMs;
  for (; nowMs < leftAtMs; nowMs += 10) {
    for (const session of [A, B]) turns.used(session, 1, nowMs);
    expect(turns.areTaken(nowMs)).toBe(false);
  }
  expect(turns.areTaken(nowMs)).toBe(true);
});

it('ends them when a turn has not paid off', () => {
  const turns = new Turns();
  const nowMs = write(turns, [A, B], 10);
  turns.granted(A, nowMs);
  turns.used(A, TUNING.paidChanges - 1, nowMs + 20);
  turns.returned(nowMs + 20);
  expect(turns.areTaken(nowMs + 20)).toBe(false);
});
