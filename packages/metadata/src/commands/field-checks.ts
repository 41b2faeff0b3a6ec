/** Checks of single values, from which the shapes of commands and views are made. */

/** Returns what is wrong with a value, or undefined. */
export type Check = (value: unknown) => string | undefined;
/** The check of each field of an object. */
export type Shape = Readonly<Record<string, Check>>;

const INT64_MIN = -(2n ** 63n);
const INT64_MAX = 2n ** 63n - 1n;

const whole =
  (max: number, min = 0): Check =>
  (value) =>
    Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max
      ? undefined
      : `must be a whole number from ${min} to ${max}`;

const offset: Check = (value) =>
  Number.isInteger(value) && (value as number) >= 0
    ? undefined
    : 'must be a whole number, 0 or more';

const flag: Check = (value) => (typeof value === 'boolean' ? undefined : 'must be true or false');

/** Text of one byte a character. */
const latin1 =
  (lengthMax: number): Check =>
  (value) =>
    typeof value === 'string' && value.length <= lengthMax && /^[\0-\xff]*$/.test(value)
      ? undefined
      : `must be latin1 text of at most ${lengthMax} bytes`;

const oneOf =
  (...values: readonly string[]): Check =>
  (value) =>
    values.includes(value as string) ? undefined : `must be one of ${values.join(', ')}`;

const bytes =
  (lengthMax: number): Check =>
  (value) =>
    value instanceof Uint8Array && value.length <= lengthMax
      ? undefined
      : `must be at most ${lengthMax} bytes`;

const time: Check = (value) =>
  typeof value === 'bigint' && value >= INT64_MIN && value <= INT64_MAX
    ? undefined
    : 'must be nanoseconds as a 64-bit number';

const timeOrNow: Check = (value) => (value === 'now' ? undefined : time(value));

const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined ? undefined : check(value);

const list =
  (check: Check, countMax: number): Check =>
  (value) => {
    if (!Array.isArray(value) || value.length > countMax) {
      return `must be a list of at most ${countMax}`;
    }
    for (const item of value) {
      const wrong = check(item);
      if (wrong !== undefined) return wrong;
    }
    return undefined;
  };

/** What is wrong with the fields of an object, which has those of the shape and no others. */
export function wrongField(value: unknown, shape: Shape): string | undefined {
  if (typeof value !== 'object' || value === null) return 'must be an object';
  for (const field in value) {
    if (!Object.hasOwn(shape, field)) return `has a field too many, '${field.slice(0, 64)}'`;
  }
  for (const field in shape) {
    const wrong = (shape[field] as Check)((value as Record<string, unknown>)[field]);
    if (wrong !== undefined) return `'${field}' ${wrong}`;
  }
  return undefined;
}

const object =
  (shape: Shape): Check =>
  (value) =>
    wrongField(value, shape);

/** Checks, and functions that make one. */
export const FIELD_CHECKS = {
  whole,
  offset,
  flag,
  latin1,
  oneOf,
  bytes,
  time,
  timeOrNow,
  optional,
  list,
  object,
};
