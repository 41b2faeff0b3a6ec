import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { compareFamily, FAMILY_MAX, type FamilyStep } from './family.ts';
import { modelRuns } from './run-counts.ts';
import type { RunOptions } from './run-options.ts';
import { type Step, stepsOnContent, stepsWithSnapshots } from './steps.ts';

/** Random sequences; more by the environment when something is suspected. */
const RUNS = modelRuns(40);
/** Of those that take longer: each is about two shards. */
const REMOTE_RUNS = Math.ceil(RUNS / 2);

/** Far above what the runs take: machines that test may be busy with other things. */
const TIMEOUT_MS = 600_000;

const OPTIONS = { quotaBytes: 0, quotaInodes: 0, isFar: false, reclaimKeys: 4 };

const familySteps = (step: fc.Arbitrary<Step>, isRemote: boolean): fc.Arbitrary<FamilyStep> =>
  fc.record({
    kind: fc.oneof(
      { arbitrary: fc.constant('step' as const), weight: 40 },
      { arbitrary: fc.constant('clone' as const), weight: isRemote ? 1 : 3 },
      { arbitrary: fc.constant('remote clone' as const), weight: isRemote ? 3 : 0 },
      { arbitrary: fc.constant('copy' as const), weight: isRemote ? 6 : 0 },
      { arbitrary: fc.constant('destroy' as const), weight: 1 },
    ),
    volume: fc.nat(FAMILY_MAX - 1),
    step,
  });

async function compareFamilies(
  options: RunOptions,
  { step = stepsWithSnapshots(), isRemote = false, runs = RUNS } = {},
): Promise<void> {
  const steps = fc.array(familySteps(step, isRemote), { maxLength: 200, size: 'max' });
  const property = fc.property(steps, (list) => compareFamily(options, () => list));
  await fc.assert(property, { numRuns: runs });
}

describe('clones equal copies of the model', { timeout: TIMEOUT_MS }, () => {
  it('under random operations on them and on the volumes that they come from', async () => {
    await compareFamilies(OPTIONS);
  });

  it('when content is deleted in slices, in them and below them', async () => {
    await compareFamilies({ ...OPTIONS, isFar: true, reclaimKeys: 3 });
  });

  it('when much is cut off while snapshots and clones are made', async () => {
    await compareFamilies({ ...OPTIONS, isFar: true, reclaimKeys: 1 }, { step: stepsOnContent() });
  });
});

describe('clones in another shard equal copies of the model', { timeout: TIMEOUT_MS }, () => {
  it('however little of them is copied, by whichever leader, and how often', async () => {
    await compareFamilies(OPTIONS, { isRemote: true, runs: REMOTE_RUNS });
  });

  it('when content is deleted in slices, in them and below them', async () => {
    await compareFamilies(
      { ...OPTIONS, isFar: true, reclaimKeys: 3 },
      { isRemote: true, runs: REMOTE_RUNS },
    );
  });

  it('when much is cut off while snapshots and clones are made', async () => {
    const options = { ...OPTIONS, isFar: true, reclaimKeys: 1 };
    await compareFamilies(options, { step: stepsOnContent(), isRemote: true, runs: REMOTE_RUNS });
  });
});

describe('clones and rolled back volumes under a write delegation equal the model', {
  timeout: TIMEOUT_MS,
}, () => {
  // Delegations come and go by themselves here.
  const step = stepsWithSnapshots().filter(({ action }) => action !== 'delegation');
  const held = { ...OPTIONS, isHeld: true };

  it('while the volumes that they come from change', async () => {
    await compareFamilies(held, { step });
  });

  it('when much is cut off', async () => {
    await compareFamilies({ ...held, isFar: true, reclaimKeys: 1 }, { step: stepsOnContent() });
  });

  it('in another shard', async () => {
    await compareFamilies(held, { step, isRemote: true, runs: REMOTE_RUNS });
  });
});
