/** A few seeds of the random operator. `pnpm operator --seed N --steps N` runs one again, and shrinks it. */
import { expect, test } from 'vitest';
import { plan } from '../operator/plan.ts';
import { runScript } from '../operator/run.ts';
import { scriptText } from '../operator/script.ts';

async function expectNoFault(seed: number, steps: number): Promise<void> {
  const found = await runScript(plan(seed, steps));
  expect(found?.message, found && scriptText(found.script)).toBeUndefined();
}

test.each([10, 61])('16 commands of seed %i do what the manual says', (seed) =>
  expectNoFault(seed, 16),
);

test.each([3, 15, 18, 24, 27, 53])(
  '40 commands of seed %i do what the manual says',
  { tags: 'long' },
  (seed) => expectNoFault(seed, 40),
);
