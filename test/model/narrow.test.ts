import { expect, it } from 'vitest';
import { Random } from '../simulation/random.ts';
import { compareFamily } from './family.ts';
import { narrowSteps } from './narrow-steps.ts';
import { modelRuns } from './run-counts.ts';

/** As many as wanted by hand: HOLDFAST_MODEL_RUNS=5000, HOLDFAST_SEED to begin elsewhere. */
const RUNS = modelRuns(50);
const SEED = Number(process.env['HOLDFAST_SEED'] ?? 1);
const OPTIONS = { quotaBytes: 0, quotaInodes: 0, isFar: true, fileCount: 1 };

it('equals the model when cuts, snapshots, rollbacks and clones meet in a few places', {
  timeout: 0,
}, async () => {
  for (let seed = SEED; seed < SEED + RUNS; seed++) {
    const random = new Random(seed);
    const options = {
      ...OPTIONS,
      reclaimKeys: random.pick([1, 2, 3, 64]),
      isHeld: random.chance(0.3),
    };
    // The model would go on using a file that a holder has made, removed and closed. Its writes are never sent.
    const run = compareFamily(options, (family) =>
      narrowSteps(random, family).filter(
        ({ step }) => !options.isHeld || step.action !== 'releaseOrphans',
      ),
    );
    await expect(run, `HOLDFAST_SEED=${seed}`).resolves.toBeUndefined();
  }
});
