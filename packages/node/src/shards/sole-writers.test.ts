import type { InodeNumber, SessionId } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { SoleWriters } from './sole-writers.ts';

const [A, B] = ['a', 'b'] as unknown as [SessionId, SessionId];
const PART = 3 as InodeNumber;

/** One session makes 50 changes a second for a minute. Returns the seconds at which the part is to end. */
function tries(
  writers: SoleWriters,
  fromMs: number,
  beside = (_nowMs: number): unknown => 0,
): number[] {
  const seconds = [];
  for (let nowMs = fromMs; nowMs < fromMs + 60_000; nowMs += 20) {
    writers.looked(A, PART);
    beside(nowMs);
    if (writers.changed(A, PART, nowMs)) seconds.push(Math.round(nowMs / 1_000));
  }
  return seconds;
}

describe('an uncached directory', () => {
  it('is tried as a hold ever more rarely, and soon again after a try that has lasted', () => {
    const writers = new SoleWriters();
    expect(tries(writers, 0)).toEqual([10, 50]);
    expect(tries(writers, 60_000)).toEqual([]);
    expect(tries(writers, 200_000)).toEqual([210, 250]);
  });

  it('stays while another session changes it now and then', () => {
    const writers = new SoleWriters();
    expect(
      tries(writers, 0, (nowMs) => nowMs % 5_000 === 0 && writers.changed(B, PART, nowMs)),
    ).toEqual([]);
  });

  it('stays while others look as often as it is changed', () => {
    const writers = new SoleWriters();
    expect(tries(writers, 0, () => writers.looked(B, PART))).toEqual([]);
  });
});
