/** Parses sizes and counts of options. */
import { HoldfastError, parseSize as readSize } from '@holdfast/protocol';
import { forgottenUnit } from '@holdfast/protocol/quantities';

/** {@link readSize}; throws BAD_REQUEST when it is none, or has lost its unit. */
export function parseSize(text: string): number {
  const forgotten = forgottenUnit(text);
  if (forgotten) throw new HoldfastError('BAD_REQUEST', `'${text}' ${forgotten}`);
  const bytes = readSize(text);
  if (bytes !== undefined) return bytes;
  throw new HoldfastError(
    'BAD_REQUEST',
    `'${text}' is not a size; write a number and a unit, such as 512M, 10G or 1.5T`,
  );
}

/** A whole number in a range, for options. Throws BAD_REQUEST naming the option and the range. */
export function parseCount(option: string, min: number, max: number): (text: string) => number {
  return (text) => {
    const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    if (!Number.isSafeInteger(value) || value < min || value > max) {
      throw new HoldfastError(
        'BAD_REQUEST',
        `${option} must be a whole number from ${min} to ${max}, not '${text}'`,
      );
    }
    return value;
  };
}
