/**
 * Runs that each keep to a few kinds of steps and a few places ("swarm testing", Groce et al., 2012). With all steps
 * equally likely in every run, ten of them in a row hardly ever concern the same record.
 */
import type { Random } from '../simulation/random.ts';
import type { Comparison } from './comparison.ts';
import { FAMILY_MAX, type FamilyStep } from './family.ts';
import { type Action, SNAPSHOT_NAMES, type Step } from './steps.ts';

const STEPS = 150;

/** The weights of which a run draws one for each action. Garbage is deleted a little at a time, so that it meets what follows. */
const ACTION_WEIGHTS = {
  write: [10, 30],
  truncate: [0, 10, 15],
  fallocate: [0, 0, 12],
  create: [0, 3, 8],
  unlink: [0, 0, 2, 5],
  releaseOrphans: [0, 3, 9],
  mkdir: [0, 0, 0, 4],
  rmdir: [0, 0, 4],
  rename: [0, 0, 6],
  link: [0, 0, 6],
  setXattr: [0, 0, 8],
  removeXattr: [0, 0, 4],
  moveBegin: [0, 5],
  moveEnd: [3],
  session: [0, 0, 1],
  snapshot: [5, 10],
  removeSnapshot: [5, 12],
  rollBack: [1, 6, 12],
  planBegin: [2, 10],
  planEnd: [2, 10],
  lookBack: [2],
} satisfies Partial<Record<Action, number[]>>;

const OFTEN_AFTER: Partial<Record<Action, Action>> = {
  snapshot: 'write',
  rollBack: 'removeSnapshot',
  unlink: 'releaseOrphans',
  create: 'write',
  planBegin: 'planEnd',
};

const KIND_WEIGHTS = {
  step: [100],
  clone: [0, 0, 3],
  'remote clone': [0, 0, 3],
  copy: [0, 6],
  destroy: [0, 2],
} satisfies Record<FamilyStep['kind'], number[]>;

/** For Interpreter.offset: bytes 0 and 50, and near 1 and 3 MiB; near 70 MiB, 200 MiB and 1 TiB. */
const NEAR_PLACES = [0x00, 0x20, 0x09, 0x69];
const FAR_PLACES = [0x0f, 0x1f, 0x2f];

/** Each name as often as the weight that was drawn for it. */
function drawLots<Name extends string>(random: Random, weights: Record<Name, number[]>): Name[] {
  return (Object.keys(weights) as Name[]).flatMap((name) =>
    Array.from({ length: random.pick(weights[name]) }, () => name),
  );
}

/** Numbers with which the action is seldom refused. Interpreter says what they mean. */
function numbersFor(
  action: Action,
  random: Random,
  { places, snapshots }: { places: Record<'near' | 'far', number[]>; snapshots: string[] },
): Partial<Step> {
  const free = SNAPSHOT_NAMES.findIndex((name) => !snapshots.includes(name));
  const all = snapshots.map((name) => SNAPSHOT_NAMES.indexOf(name));
  const some = all.length === 0 ? 0 : random.pick(all);
  // What is written far out and cut off near the start is deleted in slices.
  const b = random.pick(random.chance(action === 'write' ? 0.75 : 0.2) ? places.far : places.near);
  switch (action) {
    case 'write':
      return { b, c: random.between(12, 23), d: 3, e: random.between(1, 22) };
    case 'truncate':
    case 'moveBegin':
      return { b };
    case 'fallocate':
      return { b, c: random.pick([2, 6, 7]), d: random.pick([1, 1, 1, 0, 2]) };
    case 'create':
      return { b: random.between(0, 1), e: 0 };
    case 'setXattr':
      return { b: 2, c: 0, d: random.between(0, 1) };
    case 'snapshot':
      return { a: free };
    case 'removeSnapshot':
      return { a: random.pick([some, all.at(-1) ?? 0]) };
    case 'rollBack':
      return { a: some, b: free };
    default:
      return {};
  }
}

/** The steps of one run. */
export function* narrowSteps(random: Random, family: readonly Comparison[]): Generator<FamilyStep> {
  const actions = drawLots(random, ACTION_WEIGHTS);
  const kinds = drawLots(random, KIND_WEIGHTS);
  const some = (of: number[]): number[] =>
    [random.pick(of), random.pick(of)].slice(random.between(0, 1));
  const places = { near: some(NEAR_PLACES), far: some(FAR_PLACES) };
  const lastSession = random.pick([0, 2]);
  const any = (): number => random.between(0, 0xffff);
  let volume = 0;
  let action: Action = 'write';
  for (let count = 0; count < STEPS; count++) {
    if (random.chance(0.1)) volume = random.between(0, FAMILY_MAX - 1);
    const { snapshots } = family[volume % family.length] as Comparison;
    const usual: Action | undefined = OFTEN_AFTER[action];
    action = usual !== undefined && random.chance(0.5) ? usual : random.pick(actions);
    const session = random.between(0, lastSession);
    const step = { action, session, a: any(), b: any(), c: any(), d: any(), e: any() };
    const numbers = numbersFor(action, random, { places, snapshots });
    yield { kind: random.pick(kinds), volume, step: { ...step, ...numbers } };
  }
}
