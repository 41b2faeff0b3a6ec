import * as fc from 'fast-check';
import { Comparison } from './comparison.ts';
import { modelRuns } from './run-counts.ts';
import type { RunOptions } from './run-options.ts';
import type { Step } from './steps.ts';

/** Far above what the runs take: machines that test may be busy with other things. */
export const TIMEOUT_MS = 600_000;

/** What most runs have in common. */
const USUAL = { quotaBytes: 0, quotaInodes: 0, isFar: false, reclaimKeys: 100 };

/**
 * Random sequences of steps, each compared with the model step by step and at its end. `runs` of them; more by
 * the environment when something is suspected.
 */
export async function compareRuns(
  step: fc.Arbitrary<Step>,
  { runs, lengthMax }: { readonly runs: number; readonly lengthMax: number },
  options: Partial<RunOptions> = {},
): Promise<void> {
  const steps = fc.array(step, { maxLength: lengthMax, size: 'max' });
  const property = fc.property(steps, async (list) => {
    const comparison = new Comparison({ ...USUAL, ...options });
    await comparison.begin();
    for (const one of list) await comparison.step(one);
    await comparison.finish();
  });
  await fc.assert(property, { numRuns: modelRuns(runs) });
}
