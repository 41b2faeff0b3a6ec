/** Reads the value of each option of a volume, as people or other programs wrote it. */
import {
  bytesText,
  HoldfastError,
  isRepositoryName,
  POLICY_KEYS,
  type PolicyField,
  type PolicyKey,
  type PolicyKind,
  parsePeriod,
  parseSize,
  policyField,
  type VolumePolicy,
  whyWrong,
} from '@holdfast/protocol';
import { forgottenUnit } from '@holdfast/protocol/quantities';
import { parseBackupKeep, parseKeep, Schedule } from '@holdfast/schedule';

type Value = number | string;

/** Texts that are written in one way when they are kept. Each throws BAD_REQUEST for what is not understood. */
const WRITTEN: Partial<Readonly<Record<PolicyKind, (text: string) => string>>> = {
  schedule: (text) => Schedule.parse(text).text,
  'snapshot-keep': (text) => parseKeep(text).text,
  'backup-keep': (text) => parseBackupKeep(text).text,
};

/**
 * The value that a text means. `name` is how the user knows the option, for the error. BAD_REQUEST when it is not
 * understood or out of range.
 */
export function parseOption(key: PolicyKey, text: string, name = policyField(key).option): Value {
  const field = policyField(key);
  if (field.none !== undefined && text === field.none) return field.range === undefined ? '' : 0;
  if (field.kind === 'period') return parsePeriod(text);
  const written = WRITTEN[field.kind];
  if (written !== undefined) return written(text);
  const amount = key === 'bytesPerSecond' ? text.replace(/\/s$/i, '') : text;
  const value = valueIn(field, amount);
  const [least = 0] = field.range ?? [];
  // Where so few bytes are refused, the range is the better advice.
  const forgotten = field.kind === 'size' && least <= 1 ? forgottenUnit(text) : undefined;
  if (forgotten) throw new HoldfastError('BAD_REQUEST', `${name} '${text.trim()}' ${forgotten}`);
  const isRight = value !== undefined && value !== 0 && whyWrong(key, value) === undefined;
  if (isRight || (value === 0 && field.range?.[0] === 0)) return value;
  const none = field.none === undefined ? '' : `, or '${field.none}'`;
  throw new HoldfastError(
    'BAD_REQUEST',
    `${name} '${text.slice(0, 80)}' is not understood: give ${wanted(field)}${none}`,
  );
}

function valueIn({ kind }: PolicyField, text: string): Value | undefined {
  if (kind === 'size') return parseSize(text);
  if (kind === 'count') return /^\d{1,16}$/.test(text) ? Number(text) : undefined;
  if (kind === 'mode') return /^0?[0-7]{1,4}$/.test(text) ? Number.parseInt(text, 8) : undefined;
  return kind === 'repository' && !isRepositoryName(text) ? undefined : text;
}

function wanted({ kind, choices = {}, range: [least, most] = [0, 0] }: PolicyField): string {
  if (kind === 'size' && least > 1)
    return `a number with a unit from ${bytesText(least)} to ${bytesText(most)}, for example 50M`;
  if (kind === 'size') return 'a number with K, M, G, T or P, for example 10G (= 10 GiB)';
  if (kind === 'mode') return 'octal digits, as 0755';
  if (kind === 'group') return "a name of letters, digits, '_', '.' and '-'";
  if (kind === 'repository')
    return 'the name of a repository that the cluster knows (holdfast backup repo ls)';
  if (kind === 'count') return `a whole number from ${least} to ${most}`;
  return Object.entries(choices)
    .map(([word, meaning]) => `'${word}' for ${meaning}`)
    .join(', or ');
}

/** The policy with its schedules and rules in their one way of writing. BAD_REQUEST when one is not understood. */
export function writtenPolicy(policy: Partial<VolumePolicy>): Partial<VolumePolicy> {
  const fields = Object.entries(policy).map(([key, value]) => {
    const written = WRITTEN[policyField(key as PolicyKey).kind];
    return [key, written === undefined || !value ? value : written(String(value))] as const;
  });
  return Object.fromEntries(fields);
}

/** The fields of a policy that others wrote down, without those that are missing, odd, or not understood. */
export function readablePolicy(fields: Readonly<Record<string, unknown>>): Partial<VolumePolicy> {
  const known = POLICY_KEYS.flatMap((key) => {
    const value = fields[key];
    if (value === undefined || whyWrong(key, value) !== undefined) return [];
    try {
      return Object.entries(writtenPolicy({ [key]: value }));
    } catch {
      return [];
    }
  });
  return Object.fromEntries(known);
}
