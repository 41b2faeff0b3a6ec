/** The type and the sizes of a volume, as forms ask for them and commands name them. */
import { parseSize } from '@holdfast/protocol/quantities';
import {
  DEFAULT_POLICY,
  POLICY_KEYS,
  type PolicyKey,
  policyField,
  valueText,
} from '@holdfast/protocol/volume-policy';
import { SimpleGrid } from '@mantine/core';
import { useState } from 'react';
import { Choice, Field } from './action.tsx';
import { unless } from './edits.ts';

type VolumeType = 'file' | 'block';

/** For a field whose text is no size. */
export const SIZE_HINT = 'Write a size with its unit, such as 500M or 10G.';

const TYPES = [
  { value: 'file', label: 'File: all hosts share it' },
  { value: 'block', label: 'Block: one host at a time, faster with small files' },
] as const;

/** Bytes of a size, 0 for an empty text and for 'none'. Undefined when it has no unit, or is no size. */
export function bytesOf(text: string): number | undefined {
  if (unless('none', text) === '') return 0;
  return (/[a-z]/i.test(text) && parseSize(text)) || undefined;
}

/** The exact inverse of {@link bytesOf}, in the largest unit that fits. */
export function sizeText(bytes: number): string {
  if (bytes === 0) return '';
  const power = [4, 3, 2, 1].find((one) => bytes % 1024 ** one === 0) ?? 0;
  return `${bytes / 1024 ** power}${'BKMGT'[power]}`;
}

/** The flags of `holdfast volume create` for what differs from the defaults. */
export function policyFlags(policy: Partial<Record<PolicyKey, number | string>>): string[] {
  return POLICY_KEYS.flatMap((key) => {
    const { option, kind } = policyField(key);
    const value = policy[key];
    if (value === undefined || value === DEFAULT_POLICY[key]) return [];
    if (typeof value === 'string') return [`--${option}=${value}`];
    return [`--${option}=${kind === 'size' ? sizeText(value) : valueText(key, value)}`];
  });
}

/** The fields for type and size. They show `first` until the user changes them. `policy` is undefined while they are wrong. */
export function useShape(first: { type: VolumeType; quotaBytes: number } | undefined) {
  const [chosen, setType] = useState<VolumeType>();
  const [typed, setSize] = useState<string>();
  const type = chosen ?? first?.type ?? 'file';
  const size = typed ?? sizeText(first?.quotaBytes ?? 0);
  const isBlock = type === 'block';
  const quotaBytes = bytesOf(size);
  const fields = (
    <SimpleGrid cols={{ base: 1, xs: 2 }}>
      <Field
        label={isBlock ? 'Size' : 'Size limit'}
        placeholder={isBlock ? 'such as 20G' : 'none'}
        value={size}
        set={setSize}
        error={quotaBytes === undefined && SIZE_HINT}
      />
      <Choice label="Type" data={TYPES} value={type} set={setType} />
    </SimpleGrid>
  );
  const isRight = quotaBytes !== undefined && (!isBlock || quotaBytes > 0);
  const policy = isRight
    ? { ...(isBlock && { type }), ...(quotaBytes > 0 && { quotaBytes }) }
    : undefined;
  const missing =
    !isRight && (quotaBytes === undefined ? 'Correct the size.' : 'A block volume needs a size.');
  return { fields, isBlock, policy, missing };
}
