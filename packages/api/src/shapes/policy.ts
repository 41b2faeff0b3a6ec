/** Makes schemas of a volume's options from the table that defines them. */
import { POLICY_KEYS, type PolicyKey, policyField, type VolumePolicy } from '@holdfast/protocol';
import { z } from 'zod';

/** A policy as the registry keeps it. */
export const POLICY = z.object(schemas(keptValue)) as unknown as z.ZodType<VolumePolicy>;
/** What is asked of a policy. Bounds are checked by the registry, which names the option and its range. */
export const ASKED_POLICY = z.strictObject(schemas(askedValue)).partial() as unknown as z.ZodType<
  Partial<VolumePolicy>,
  Partial<VolumePolicy>
>;

function schemas(of: (key: PolicyKey) => z.ZodType): Record<string, z.ZodType> {
  return Object.fromEntries(POLICY_KEYS.map((key) => [key, of(key)]));
}

function keptValue(key: PolicyKey): z.ZodType {
  const value = askedValue(key);
  return policyField(key).default === undefined ? value.optional() : value;
}

function askedValue(key: PolicyKey): z.ZodType {
  const { choices, help, none, kind, absent } = policyField(key);
  const off = absent === undefined ? 'no limit' : 'none';
  if (choices !== undefined) return z.enum(Object.keys(choices)).describe(help);
  const isText = typeof absent === 'string';
  const unit = kind === 'size' ? 'bytes: ' : kind === 'period' ? 'milliseconds: ' : '';
  const zero =
    none === undefined ? '' : `; ${isText ? "''" : '0'}: ${none === 'none' ? off : none}`;
  return (isText ? z.string() : z.number()).describe(`${unit}${help}${zero}`);
}
