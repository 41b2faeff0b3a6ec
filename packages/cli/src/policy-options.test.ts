import { expect, it } from 'vitest';
import { policyAsked } from './policy-options.ts';
import { runLine } from './testing/run-line.ts';

it('takes options and settings together', () => {
  const policy = policyAsked({ replicas: 2 }, ['size=1K', 'type=file']);
  expect(policy).toEqual({ replicas: 2, quotaBytes: 1_024, type: 'file' });
});

it.each([
  ['v size=1G --size 2G', '--size and size= mean the same'],
  ['v sise=1G', "did you mean 'size'"],
  ['v w', "'w': give OPTION=VALUE"],
])("refuses 'volume create %s'", async (words, message) => {
  await expect(runLine('/nonexistent', `volume create ${words}`)).rejects.toThrow(message);
});
