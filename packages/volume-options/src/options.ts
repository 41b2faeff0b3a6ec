/** Turns named options, such as `size=10G`, into a policy. */
import {
  HoldfastError,
  POLICY_KEYS,
  type PolicyKey,
  policyField,
  type VolumePolicy,
} from '@holdfast/protocol';
import { distance } from 'fastest-levenshtein';
import { parseOption } from './values.ts';

/** An option that is not part of the policy, such as `from`. */
export interface OtherOption {
  readonly name: string;
  /** Names under which users of other drivers know it. */
  readonly aliases: readonly string[];
  /** Throws BAD_REQUEST when the value is not understood. For an option that only other drivers have, it is the advice that the user gets. */
  readonly check: ((value: string) => unknown) | string;
}

interface KnownOption extends OtherOption {
  /** Its field in the policy. */
  readonly key?: PolicyKey;
}

const OF_POLICY = POLICY_KEYS.map((key): KnownOption => {
  const { option, aliases } = policyField(key);
  return { name: option, aliases, key, check: (value) => parseOption(key, value) };
});

/**
 * The policy that options ask for; what they do not name is left out. Names are matched without regard to case.
 * `others` are allowed too. BAD_REQUEST for an unknown option (with the nearest known one), one given twice, one that
 * only other drivers have, or a value outside its range.
 */
export function parseOptions(
  given: readonly (readonly [name: string, value: string])[],
  others: readonly OtherOption[] = [],
): Partial<VolumePolicy> {
  const options: readonly KnownOption[] = [...OF_POLICY, ...others];
  const names = new Map<KnownOption, string>();
  const policy: [PolicyKey, unknown][] = [];
  for (const [name, value] of given) {
    const option = options.find((known) => namesOf(known).some((one) => isSame(one, name)));
    if (option === undefined) throw unknownOption(name, options);
    const twin = names.get(option);
    if (twin !== undefined) throw refuse(`options '${twin}' and '${name}' mean the same: give one`);
    if (typeof option.check === 'string')
      throw refuse(`there is no option '${name}'. ${option.check}`);
    names.set(option, name);
    const parsed = option.check(value);
    if (option.key !== undefined) policy.push([option.key, parsed]);
  }
  return Object.fromEntries(policy);
}

function namesOf({ name, aliases }: OtherOption): readonly string[] {
  return [name, ...aliases];
}

function isSame(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

function unknownOption(name: string, options: readonly OtherOption[]): HoldfastError {
  const distances = options
    .flatMap(namesOf)
    .map((known) => ({ known, distance: editDistance(name, known) }));
  const nearest = distances.reduce((best, next) => (next.distance < best.distance ? next : best));
  const usable = options
    .filter(({ check }) => typeof check !== 'string')
    .map((option) => option.name);
  return refuse(
    `unknown option '${name}': did you mean '${nearest.known}'? Options are ${usable.join(', ')}`,
  );
}

/** Least number of letters to insert, delete or replace (Levenshtein), without regard to case. */
function editDistance(from: string, to: string): number {
  // A name can be long, a known one cannot; beyond its head a name resembles nothing.
  return distance(from.toLowerCase().slice(0, 64), to.toLowerCase());
}

function refuse(message: string): HoldfastError {
  return new HoldfastError('BAD_REQUEST', message);
}
