import { describe, it } from 'vitest';
import { compareRuns, TIMEOUT_MS } from './compare-runs.ts';
import type { RunOptions } from './run-options.ts';
import { actionsBut, stepsOf } from './steps.ts';

/** Delegations come and go by themselves here. */
const STEPS = stepsOf(actionsBut('delegation'));

const compare = (options: Partial<RunOptions> = {}): Promise<void> =>
  compareRuns(STEPS, { runs: 200, lengthMax: 150 }, { isHeld: true, ...options });

describe('a volume under a write delegation equals the model', { timeout: TIMEOUT_MS }, () => {
  it('whoever holds it, and whenever the shard is told', async () => {
    await compare();
  });

  it('when content is so large or far apart that it is deleted in slices', async () => {
    await compare({ isFar: true, reclaimKeys: 3 });
  });

  it('at the bounds of a quota', async () => {
    await compare({ quotaBytes: 20_000, quotaInodes: 12, reclaimKeys: 5 });
  });
});
