import { DEFAULT_POLICY, type VolumePolicy } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { completePolicy, whyTypeRefuses } from './policy.ts';

const BLOCK = { type: 'block', quotaBytes: 2 ** 30 } as const;
const whole = (asked: Partial<VolumePolicy>) => completePolicy(asked) as VolumePolicy;

it('gives a block volume to one host at a time, and stores no type for a file volume', () => {
  expect(whole(BLOCK)).toMatchObject({ type: 'block', access: 'single' });
  expect(whyTypeRefuses(whole({ ...BLOCK, quotaBytes: 2 ** 31 }), whole(BLOCK), 3)).toBeUndefined();
  expect(whole({ type: 'file' })).toEqual(DEFAULT_POLICY);
});

it('lets a block volume keep a size from before the limit', () => {
  const large = whole({ ...BLOCK, quotaBytes: 2 ** 45 });
  expect(whyTypeRefuses(large, undefined, 2)).toBeUndefined();
  expect(whyTypeRefuses(large, large, 3)).toBeUndefined();
  expect(whyTypeRefuses(large, undefined, 3)).toMatch(/at most/);
});

it.each([
  { asked: { quotaBytes: 0 }, why: /needs a size/ },
  { asked: { quotaBytes: 2 ** 29 }, why: /not shrink/ },
  { asked: { quotaBytes: 2 ** 44 + 1 }, why: /at most 16 TiB/ },
  { asked: { access: 'many' }, why: /one host at a time/ },
  { asked: { quotaInodes: 5 }, why: /no limit of inodes/ },
] as const)('refuses $asked for a block volume', ({ asked, why }) => {
  expect(whyTypeRefuses(whole({ ...BLOCK, ...asked }), whole(BLOCK), 3)).toMatch(why);
});
