/** Messages that are nearly right: one that a peer would take, with something in it changed. */
import * as fc from 'fast-check';

const NUMBERS = [0, -1, -0, 0.5, 255, 2 ** 31, 2 ** 32, 2 ** 53 - 1, 2 ** 53, 1e300];
const NO_NUMBERS = [Number.NaN, Number.POSITIVE_INFINITY, 2n ** 63n, -(2n ** 63n), 2n ** 64n - 1n];
const TEXTS = ['', '0', '.', '..', 'a/b', 'a\0b', '\u{10ffff}', 'x'.repeat(300), '__proto__'];
const THINGS = [null, true, [], {}, [[]], { length: 3 }, new Uint8Array(0), new Uint8Array(70_000)];

/** Values that hurt where a number, a text or a list was expected. */
const strange: fc.Arbitrary<unknown> = fc.oneof(
  fc.constantFrom<unknown>(...NUMBERS, ...NO_NUMBERS, ...TEXTS, ...THINGS),
  fc.anything({ withBigInt: true, maxDepth: 3 }),
  fc.integer({ min: 1, max: 3_000 }).map(nested),
);

function nested(depth: number): unknown {
  let value: unknown = 1;
  for (let i = 0; i < depth; i += 1) value = i % 2 === 0 ? [value] : { op: value };
  return value;
}

interface Change {
  readonly kind: 'replace' | 'remove' | 'add' | 'repeat';
  readonly path: number;
  readonly value: unknown;
}

const change: fc.Arbitrary<Change> = fc.record({
  kind: fc.constantFrom<Change['kind']>('replace', 'replace', 'replace', 'remove', 'add', 'repeat'),
  path: fc.nat(1_000_000),
  value: strange,
});

/** Changes one field, at whatever depth the path leads to. */
function changed(message: unknown, o: Change): unknown {
  if (typeof message !== 'object' || message === null || message instanceof Uint8Array)
    return o.value;
  const keys = Object.keys(message);
  const at = o.path % (keys.length + 1);
  const key = keys[at];
  const copy = (Array.isArray(message) ? [...message] : { ...message }) as Record<string, unknown>;
  if (key === undefined) {
    if (o.kind === 'add') copy['stranger'] = o.value;
    return copy;
  }
  const inner = copy[key];
  const isLeaf = typeof inner !== 'object' || inner === null || o.path % 5 === 0;
  if (!isLeaf) copy[key] = changed(inner, { ...o, path: Math.floor(o.path / (keys.length + 1)) });
  else if (o.kind === 'remove') delete copy[key];
  else if (o.kind === 'repeat') copy[key] = Array.from({ length: 200 }, () => inner);
  else copy[key] = o.value;
  return copy;
}

/** Messages made of these by none to three changes; the same for the same seed. */
export function mutants<T>(
  samples: readonly T[],
  o: { readonly seed: number; readonly count: number },
): Promise<{ readonly of: T; readonly changes: readonly Change[] }[]> {
  const mutant = fc.record({
    of: fc.constantFrom(...samples),
    changes: fc.array(change, { maxLength: 3 }),
  });
  return fc.sample(mutant, { seed: o.seed, numRuns: o.count });
}

/** The message with all of the changes. */
export function withChanges(message: unknown, changes: readonly Change[]): unknown {
  return changes.reduce<unknown>((whole, one) => changed(whole, one), message);
}
