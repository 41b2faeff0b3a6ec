import { constants } from 'node:os';
import { expect, it } from 'vitest';
import { errnoOf, HoldfastError } from './errors.ts';

it('a volume whose size is used up is a full disk to programs', () => {
  expect(errnoOf(new HoldfastError('EDQUOT'))).toBe(constants.errno.ENOSPC);
});
