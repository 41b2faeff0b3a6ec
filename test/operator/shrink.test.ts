import { expect, test } from 'vitest';
import { emptyModel, isBlock, type Model } from './model.ts';
import { plan } from './plan.ts';
import { expectationOf, type Script } from './script.ts';
import { shrink } from './shrink.ts';

/** Stands for a product that cannot clone a block volume which has grown since its snapshot. */
function isFaulty({ volumes }: Model, line: string): boolean {
  return volumes.some((volume) =>
    volume.snapshots.some(
      ({ name, size }) =>
        isBlock(volume) &&
        size !== volume.options.size &&
        line.includes(`--from ${volume.name}@${name}`),
    ),
  );
}

function upToFault(script: Script): Script | undefined {
  let model = emptyModel(script.peers);
  for (const [index, { line }] of script.steps.entries()) {
    if (isFaulty(model, line)) return { ...script, steps: script.steps.slice(0, index + 1) };
    model = expectationOf(model, line)?.after ?? model;
  }
  return undefined;
}

test('a script that fails shrinks to a few steps without kills, on one peer, in few tries', async () => {
  const scripts = Array.from({ length: 60 }, (_, index) => plan(index + 1, 40));
  const failing = scripts.flatMap((script) => upToFault(script) ?? []);
  expect(failing.length).toBeGreaterThan(0);
  for (const script of failing) {
    let tries = 0;
    const shorter = await Array.fromAsync(
      shrink(script, async (candidate) => {
        tries++;
        return upToFault(candidate);
      }),
    );
    const { peers, steps } = shorter.at(-1) ?? script;
    expect([peers, steps.filter(({ kill }) => kill)]).toEqual([1, []]);
    // It needs four, and more where it goes by way of another volume or a rollback.
    expect(steps.length).toBeLessThanOrEqual(7);
    expect(tries).toBeLessThan(40);
  }
});
