// oxlint-disable vitest/no-standalone-expect -- the body of a test lives in a class
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { TIMEOUT_MS } from './compare-runs.ts';
import { Comparison } from './comparison.ts';
import { Flattening } from './flattening.ts';
import { modelRuns } from './run-counts.ts';
import type { RunOptions } from './run-options.ts';
import { SNAPSHOT_NAMES, type Step, stepsOnLayers, stepsWithSnapshots } from './steps.ts';

const RUNS = modelRuns(12);
const VOLUMES_MAX = 5;
const OPTIONS = { quotaBytes: 0, quotaInodes: 0, isFar: false, reclaimKeys: 4, isFlattened: true };

const KINDS = {
  step: 150,
  rollback: 10,
  clone: 6,
  'remote clone': 2,
  destroy: 2,
  'raise level': 3,
  flatten: 40,
  repeat: 8,
  copy: 6,
  borrow: 6,
  collect: 3,
} as const;

interface FamilyStep {
  readonly kind: keyof typeof KINDS;
  readonly volume: number;
  readonly step: Step;
}

/** Volumes that come from one, in two shards. They begin below feature level 4, so that its first steps meet older records. */
class Family {
  readonly #options: RunOptions;
  readonly #members: Comparison[];
  readonly #first: Comparison;
  readonly #leaders: Flattening;
  /** Destroyed clones that still hold their snapshot in the other shard. */
  #removing: Comparison[] = [];

  constructor(options: RunOptions) {
    this.#options = options;
    this.#first = new Comparison({ ...options, fileCount: 2 });
    this.#members = [this.#first];
    this.#leaders = new Flattening(this.#first.real.pair);
  }

  async run(steps: readonly FamilyStep[]): Promise<void> {
    await this.#first.begin();
    for (const step of steps) {
      await this.#take(step);
      this.#removing = this.#removing.filter(({ real }) => !real.tryRelease());
    }
    await this.#recall();
    this.#leaders.raiseLevel();
    await this.#compare();
    while (this.#members.length > 0) {
      await this.#settle();
      await this.#compare();
      const kept = this.#leaders.keptChunks().difference(this.#first.real.packed);
      expect(kept).toEqual(this.#shownChunks());
      expect(this.#leaders.depth()).toBeLessThanOrEqual(1);
      await this.#destroy(
        this.#members[this.#first.real.pair.roll(this.#members.length)] as Comparison,
      );
    }
    await this.#settle();
    expect(this.#leaders.leftovers()).toBe(0);
    this.#first.real.pair.compareReplicas();
  }

  async #take({ kind, volume, step }: FamilyStep): Promise<void> {
    // Mostly the youngest, so that a tree changes much before the next is based on it.
    const one = (this.#members[volume] ?? this.#members.at(-1)) as Comparison;
    const count = 1 + (step.b % 6);
    // Sessions are of all volumes, and the model loses nothing when one ends.
    if (step.action === 'session' || ['remote clone', 'raise level'].includes(kind))
      await this.#recall();
    switch (kind) {
      case 'step':
        return one.step(step);
      case 'rollback':
        return this.#rollBack(one, step);
      case 'clone':
      case 'remote clone':
        return this.#clone(one, step, kind === 'remote clone');
      case 'destroy':
        return this.#leaders.isRaised && this.#members.length > 1 ? this.#destroy(one) : undefined;
      case 'raise level':
        return this.#leaders.raiseLevel();
      case 'flatten':
        for (let at = 0; at < 3; at++) await this.#leaders.flattenSome(count);
        return;
      case 'repeat':
        return this.#leaders.repeatOne();
      case 'copy':
        return one.real.copySome(step.a, 10 * count);
      case 'borrow':
        return this.#leaders.borrowSome(count);
      case 'collect':
        await this.#leaders.collect();
        expect(this.#leaders.deleted.intersection(this.#shownChunks())).toEqual(new Set());
    }
  }

  /** Mostly to a snapshot that is taken first, which adds a base. */
  async #rollBack(one: Comparison, step: Step): Promise<void> {
    const names = SNAPSHOT_NAMES.length - 1;
    const [to, kept] = [step.a % names, (step.a + 1) % names];
    for (const a of step.b % 3 === 0 ? [kept] : [to, kept])
      await one.step({ ...step, action: 'removeSnapshot', a });
    await one.step({ ...step, action: 'snapshot', a: to });
    await one.step({ ...step, action: 'rollBack', a: to, b: kept });
  }

  async #clone(of: Comparison, step: Step, isRemote: boolean): Promise<void> {
    await of.step({ ...step, action: 'snapshot' });
    await this.#recall();
    const snapshot = of.snapshots[step.c % Math.max(1, of.snapshots.length)];
    if (snapshot === undefined || this.#members.length >= VOLUMES_MAX) return;
    if (!this.#leaders.isRaised && of.depthAt(snapshot) >= 7) return;
    this.#members.push(new Comparison(this.#options, { of, snapshot, isRemote }));
  }

  async #destroy(one: Comparison): Promise<void> {
    await this.#recall();
    this.#members.splice(this.#members.indexOf(one), 1);
    await one.abandon();
    this.#removing.push(one);
  }

  async #recall(): Promise<void> {
    for (const { real } of this.#members) await real.recall();
  }

  async #settle(): Promise<void> {
    await this.#recall();
    await this.#first.real.copyAll();
    await this.#leaders.settle();
    for (const { real } of this.#removing.splice(0)) expect(real.tryRelease()).toBe(true);
    await this.#leaders.settle();
  }

  async #compare(): Promise<void> {
    for (const one of this.#members) await one.compareShown();
    await this.#leaders.collect();
    expect(this.#leaders.deleted.intersection(this.#shownChunks())).toEqual(new Set());
  }

  #shownChunks(): Set<string> {
    return new Set(this.#members.flatMap((one) => one.shownChunks)).difference(
      this.#first.real.packed,
    );
  }
}

async function compareFamilies(options: RunOptions, step: fc.Arbitrary<Step>): Promise<void> {
  const kinds = Object.entries(KINDS) as [FamilyStep['kind'], number][];
  const kind = fc.oneof(
    ...kinds.map(([name, weight]) => ({ arbitrary: fc.constant(name), weight })),
  );
  const one = fc.record({ kind, volume: fc.nat(2 * VOLUMES_MAX), step });
  const steps = fc.array(one, { minLength: 100, maxLength: 500, size: 'max' });
  await fc.assert(
    fc.property(steps, (list) => new Family(options).run(list)),
    // To shrink hundreds of steps takes longer than a run of all tests may.
    { numRuns: RUNS, endOnFailure: true },
  );
}

describe('flattening changes nothing that is shown, and frees all else', {
  timeout: TIMEOUT_MS,
}, () => {
  it('among rollbacks, clones and destroyed origins', async () => {
    await compareFamilies(OPTIONS, stepsWithSnapshots());
  });

  it('when content is deleted in slices, in a tree and in its bases', async () => {
    await compareFamilies({ ...OPTIONS, isFar: true, reclaimKeys: 1 }, stepsOnLayers());
  });

  it('under a write delegation', async () => {
    const step = stepsWithSnapshots().filter(({ action }) => action !== 'delegation');
    await compareFamilies({ ...OPTIONS, isHeld: true }, step);
  });

  it('when much is cut off under a write delegation', async () => {
    await compareFamilies(
      { ...OPTIONS, isHeld: true, isFar: true, reclaimKeys: 2 },
      stepsOnLayers(),
    );
  });
});
