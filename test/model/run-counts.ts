/** How many random runs a model makes. */
import { TestRunner } from 'vitest';

/** Whether the long tests are left out, as in `npm test`. */
export const IS_SHORT = !TestRunner.matchesTags(['long']);

/** The usual number, or a third of it without the long tests. HOLDFAST_MODEL_RUNS=5000 asks for any other. */
export function modelRuns(usual: number): number {
  return Number(process.env['HOLDFAST_MODEL_RUNS'] ?? (IS_SHORT ? Math.ceil(usual / 3) : usual));
}
