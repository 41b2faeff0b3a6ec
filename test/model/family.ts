/** A volume and its clones, each compared with its model. */
import { Comparison } from './comparison.ts';
import type { RunOptions } from './run-options.ts';
import type { Step } from './steps.ts';

/** Volumes of a family. */
export const FAMILY_MAX = 4;

/** A step of one of the volumes, or of the family of volumes itself. */
export interface FamilyStep {
  readonly kind: 'step' | 'clone' | 'remote clone' | 'copy' | 'destroy';
  readonly volume: number;
  readonly step: Step;
}

async function take(
  family: Comparison[],
  options: RunOptions,
  { kind, volume, step }: FamilyStep,
): Promise<void> {
  const one = family[volume % family.length] as Comparison;
  // Sessions are of all volumes, and the model loses nothing when one ends.
  if (step.action === 'session' || kind === 'remote clone' || kind === 'destroy')
    for (const { real } of family) await real.recall();
  if (kind === 'step') return one.step(step);
  if (kind === 'copy') return one.real.copySome(step.a, 1 + (step.b % 5));
  if (kind === 'clone' || kind === 'remote clone') {
    const isRemote = kind === 'remote clone';
    const snapshot = one.snapshots[step.a % Math.max(1, one.snapshots.length)];
    if (snapshot === undefined || family.length >= FAMILY_MAX) return;
    family.push(new Comparison(options, { of: one, snapshot, isRemote }));
    return;
  }
  if (one === family[0]) return;
  if (!one.isHeld) family.splice(family.indexOf(one), 1);
  await one.destroy();
}

/** Takes the steps, which may look at the family as it grows, and then compares and destroys the volumes, last first. */
export async function compareFamily(
  options: RunOptions,
  stepsOf: (family: readonly Comparison[]) => Iterable<FamilyStep>,
): Promise<void> {
  const family = [new Comparison({ fileCount: 2, ...options })];
  await family[0]?.begin();
  for (const step of stepsOf(family)) await take(family, options, step);
  while (family.length > 0) {
    const last = family.pop() as Comparison;
    await last.finish();
    for (const { real } of family) await real.recall();
    if (family.length > 0) await last.destroy();
  }
}
