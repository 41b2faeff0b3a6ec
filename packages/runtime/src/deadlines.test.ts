// @isolated: vitest restores a spy on a fake timer to that fake, also when the real timers are back.
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Deadlines } from './deadlines.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

describe('deadlines', () => {
  it('tell of each call that is not over, once, and at its time', async () => {
    const call = fc.record({ afterMs: fc.nat(20), withinMs: fc.integer({ min: 1, max: 50 }) });
    await fc.assert(
      fc.property(fc.array(fc.tuple(call, fc.boolean())), (calls) => {
        const late: [number, number][] = [];
        const expected: [number, number][] = [];
        const deadlines = new Deadlines((id) => late.push([id, performance.now()]));
        for (const [id, [{ afterMs, withinMs }, isAnswered]] of calls.entries()) {
          vi.advanceTimersByTime(afterMs);
          deadlines.add(id, withinMs);
          if (isAnswered) deadlines.remove(id);
          else expected.push([id, performance.now() + withinMs]);
        }
        vi.runAllTimers();
        expect(late.toSorted(([one], [other]) => one - other)).toEqual(expected);
      }),
    );
  });

  it('set one timer for many calls in a row, and leave none behind', () => {
    const timers = vi.spyOn(globalThis, 'setTimeout');
    const deadlines = new Deadlines(() => {});
    for (let id = 0; id < 100; id++) {
      deadlines.add(id, 1_000);
      vi.advanceTimersByTime(1);
      deadlines.remove(id);
    }
    expect(timers).toHaveBeenCalledOnce();
    timers.mockRestore();
    deadlines.close();
    expect(vi.getTimerCount()).toBe(0);
  });
});
