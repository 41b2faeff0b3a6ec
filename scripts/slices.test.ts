import { describe, expect, it } from 'vitest';
import { filesOfSlice, hasLongTests, longFiles, SLICES } from './slices.ts';

describe('the slices of the long tests', () => {
  const files = longFiles();
  const slices = Array.from({ length: SLICES }, (_, index) => filesOfSlice(index + 1, files));

  it('have each file once', () => {
    expect(files).toContain('test/cluster/membership.test.ts');
    expect(slices.flat().toSorted()).toEqual(files.toSorted());
  });

  it('start at most one lab each', () => {
    const labs = slices.map((slice) => slice.filter((file) => /^test\/(docker|kub)/.test(file)));
    expect(labs.filter((some) => some.length > 1)).toEqual([]);
  });

  it.each([
    ['// @module-tag long', true],
    ["const LONG = { tags: 'long' };", true],
    ["it('x', { timeout: 5, tags: ['kernel', 'long'] }, f)", true],
    ["it('x', { tags: 'kernel' }, () => name('long'))", false],
  ])('judge %s as %s', (text, isLong) => {
    expect(hasLongTests(text)).toBe(isLong);
  });
});
