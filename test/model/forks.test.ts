import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { TIMEOUT_MS } from './compare-runs.ts';
import { Comparison } from './comparison.ts';
import { modelRuns } from './run-counts.ts';
import type { Action, Step } from './steps.ts';

/** Random sequences; more by the environment when something is suspected. */
const RUNS = modelRuns(20);
const OPTIONS = { quotaBytes: 0, quotaInodes: 0, isFar: false, reclaimKeys: 100, fileCount: 1 };
/** Snapshots that the steps have good names for. */
const SNAPSHOTS = 5;

/** A step of the first session. Interpreter says what the numbers mean. */
function stepOf(action: Action, numbers: Partial<Step> = {}): Step {
  return { action, session: 0, a: 0, b: 0, c: 0, d: 0, e: 0, ...numbers };
}

/** Changes of the one file, at byte 0 or 50, with any bytes. */
function changes(weight: number, action: Action, fixed: Partial<Step> = {}) {
  const numbers = fc.record({ b: fc.constantFrom(0, 0, 32), e: fc.integer({ min: 1, max: 22 }) });
  return { weight, arbitrary: numbers.map((some) => stepOf(action, { ...some, ...fixed })) };
}

/** So few kinds that the lines before and after a rollback often count to the same numbers. */
const change = fc.oneof(
  changes(16, 'write', { c: 16, d: 3 }), // 50 bytes inline
  changes(2, 'write', { c: 17, d: 3 }), // in a chunk
  changes(2, 'truncate'),
  changes(1, 'fallocate', { c: 2, d: 1 }), // a hole
  changes(1, 'setXattr', { a: 1, b: 1 }),
  changes(1, 'rename', { d: 3 }),
  changes(1, 'link', { a: 1, c: 2 }),
  changes(2, 'moveBegin', { c: 99 }),
  changes(2, 'moveEnd'),
  changes(1, 'reclaim'),
);

/** Some changes, and a snapshot of them; `backTo` makes it the one that a rollback keeps. */
const round = fc.record({
  changes: fc.array(change, { minLength: 1, maxLength: 3 }),
  backTo: fc.option(fc.nat(SNAPSHOTS - 1), { freq: 5 }),
});

/** Looks at the difference from each snapshot to each later one, and to the present. */
async function compareAllPairs(comparison: Comparison): Promise<void> {
  const count = comparison.snapshots.length;
  for (let a = 0; a < count; a++)
    for (let b = 0; b < count - a; b++) await comparison.step(stepOf('lookBack', { a, b }));
}

describe('differences over rollbacks equal those of the model', { timeout: TIMEOUT_MS }, () => {
  it('when the same few places are written before them and after them', async () => {
    const rounds = fc.array(round, { minLength: SNAPSHOTS, maxLength: 8 });
    const property = fc.property(rounds, async (list) => {
      const comparison = new Comparison(OPTIONS);
      await comparison.begin();
      for (const [index, { changes: steps, backTo }] of list.entries()) {
        for (const step of steps) await comparison.step(step);
        const name = index % SNAPSHOTS;
        await comparison.step(stepOf('removeSnapshot', { a: name }));
        const isBack = backTo !== null && index > 0;
        await comparison.step(
          isBack
            ? stepOf('rollBack', { a: backTo % index, b: name })
            : stepOf('snapshot', { a: name }),
        );
      }
      await compareAllPairs(comparison);
    });
    await fc.assert(property, { numRuns: RUNS });
  });
});
