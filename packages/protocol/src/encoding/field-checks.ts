/**
 * Checks of single values, from which the shapes of logged commands and of queries are made. What a feature level accepts
 * never changes, so whatever is added to a shape goes through {@link FIELD_CHECKS.since}.
 */
import { FEATURE_LEVEL } from '../versions.ts';

/** Gives the feature level in force. It is called only for what needs more than level 1, since it may read a record. */
export type LevelInForce = () => number;

/** Accepts all that this build knows. */
export const HIGHEST_LEVEL: LevelInForce = () => FEATURE_LEVEL;

/** Returns what is wrong with a value, or undefined. */
type Test = (value: unknown, level: LevelInForce) => string | undefined;

/** A test of a value that can also describe itself. */
export type Check = Test & {
  /** What it accepts at a feature level, as JSON; undefined if it accepts no value there. The samples of formats pin this. */
  readonly form: (level: number) => unknown;
};

/** The check of each field of an object. */
export type Shape = Readonly<Record<string, Check>>;

/** Exactly one check for each field of a type, so that the compiler reports a forgotten one. */
export type ChecksOf<T> = { readonly [Field in keyof T]-?: Check };

const INT64_MIN = -(2n ** 63n);
const INT64_MAX = 2n ** 63n - 1n;

/** Makes a check of a test and its description: see {@link Check.form}. */
function described(form: string | Check['form'], test: Test): Check {
  return Object.assign(test, { form: typeof form === 'string' ? () => form : form });
}

/** A check that `isRight` decides; `what` ends the sentence "it must be". */
const being = (what: string, isRight: (value: unknown) => boolean): Check =>
  described(what, (value) => (isRight(value) ? undefined : `must be ${what}`));

/** For a field that is checked elsewhere, because the shape depends on its value. */
const any = being('anything', () => true);

const whole = (max: number, min = 0): Check =>
  being(
    `a whole number from ${min} to ${max}`,
    (value) => Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max,
  );

const offset = being(
  'a whole number, 0 or more',
  (value) => Number.isInteger(value) && (value as number) >= 0,
);

const flag = being('true or false', (value) => typeof value === 'boolean');

/** Text of one byte a character. */
const latin1 = (lengthMax: number): Check =>
  being(
    `latin1 text of at most ${lengthMax} bytes`,
    (value) => typeof value === 'string' && value.length <= lengthMax && /^[\0-\xff]*$/.test(value),
  );

const oneOf = (...values: readonly string[]): Check =>
  being(`one of ${values.join(', ')}`, (value) => values.includes(value as string));

const bytes = (lengthMax: number): Check =>
  being(
    `at most ${lengthMax} bytes`,
    (value) => value instanceof Uint8Array && value.length <= lengthMax,
  );

const isTime = (value: unknown): boolean =>
  typeof value === 'bigint' && value >= INT64_MIN && value <= INT64_MAX;

const time = being('nanoseconds as a 64-bit number', isTime);

const timeOrNow = being(
  "nanoseconds as a 64-bit number, or 'now'",
  (value) => value === 'now' || isTime(value),
);

const knownLevel = described('a feature level that the build supports', (value) =>
  Number.isInteger(value) && (value as number) >= 1 && (value as number) <= FEATURE_LEVEL
    ? undefined
    : `must be a feature level that this build supports, at most ${FEATURE_LEVEL}`,
);

const optional = (check: Check): Check =>
  described(
    (level) => {
      const form = check.form(level);
      return form === undefined ? undefined : { optional: form };
    },
    (value, level) => (value === undefined ? undefined : check(value, level)),
  );

/**
 * What a feature level adds. Below that level, `before` decides; without it the field must be absent. `check` must accept all
 * that `before` does, because older entries of a log are applied again at the later level.
 *
 * - A new field: `since(2, optional(flag))`.
 * - A new value: `since(2, oneOf('a', 'b'), oneOf('a'))`.
 * - A new operation: `{ op: since(2, any), … }`.
 */
const since = (first: number, check: Check, before?: Check): Check =>
  described(
    (level) => (level >= first ? check : before)?.form(level),
    (value, level) => {
      const wrong = check(value, level);
      if (wrong !== undefined) return wrong;
      const isOld = before === undefined ? value === undefined : before(value, level) === undefined;
      if (isOld || level() >= first) return undefined;
      return `needs feature level ${first}; see 'holdfast cluster upgrade'`;
    },
  );

const list = (check: Check, countMax: number): Check =>
  described(
    (level) => ({ list: check.form(level), countMax }),
    (value, level) => {
      if (!Array.isArray(value) || value.length > countMax) {
        return `must be a list of at most ${countMax}`;
      }
      for (const item of value) {
        const wrong = check(item, level);
        if (wrong !== undefined) return wrong;
      }
      return undefined;
    },
  );

/** What is wrong with the fields of an object, which has those of the shape and no others. */
export function wrongField(value: unknown, shape: Shape, level: LevelInForce): string | undefined {
  if (typeof value !== 'object' || value === null) return 'must be an object';
  for (const field in value) {
    if (!Object.hasOwn(shape, field)) return `has a field too many, '${field.slice(0, 64)}'`;
  }
  for (const field in shape) {
    const wrong = (shape[field] as Check)((value as Record<string, unknown>)[field], level);
    if (wrong !== undefined) return `'${field}' ${wrong}`;
  }
  return undefined;
}

/** The {@link Check.form} of each field that a shape has at a feature level, by name. */
export function formOf(shape: Shape, level: number): Record<string, unknown> {
  const forms = Object.entries(shape).map(([field, check]) => [field, check.form(level)] as const);
  return Object.fromEntries(forms.filter(([, form]) => form !== undefined));
}

/** The forms of those shapes of a table whose field `tag` is allowed at a feature level. */
export function formsOf(
  table: Readonly<Record<string, Shape>>,
  tag: string,
  level: number,
): Record<string, unknown> {
  const forms = Object.entries(table).flatMap(([name, shape]) => {
    const { [tag]: allowed, ...fields } = formOf(shape, level);
    return allowed === undefined ? [] : [[name, fields] as const];
  });
  return Object.fromEntries(forms);
}

const object = (shape: Shape): Check =>
  described(
    (level) => formOf(shape, level),
    (value, level) => wrongField(value, shape, level),
  );

/** Checks, and functions that make one. */
export const FIELD_CHECKS = {
  described,
  being,
  any,
  whole,
  offset,
  flag,
  latin1,
  oneOf,
  bytes,
  time,
  timeOrNow,
  knownLevel,
  optional,
  since,
  list,
  object,
};
