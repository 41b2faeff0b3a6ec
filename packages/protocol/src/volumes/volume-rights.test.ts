import { describe, expect, test } from 'vitest';
import { checkGrants, VolumeRights } from './volume-rights.ts';

describe('rights by volume', () => {
  test.each([
    ['shop', 'shop', true],
    ['shop', 'shop-db', false],
    ['shop-*', 'shop-', true],
    ['shop-*', 'my-shop-db', false],
    ['*_db', 'shop_db', true],
    ['*_db', 'shop_db2', false],
    ['a.b', 'axb', false],
    ['ab*ba', 'aba', false],
    ['a*b*c', 'acbc', true],
    ['a*b*b', 'ab', false],
    ['*', 'any', true],
  ])('the pattern %s and the name %s match: %s', (pattern, name, isMatch) => {
    expect(new VolumeRights([`${pattern}:read`]).allows('read', name)).toBe(isMatch);
  });

  test('the highest right of all matching grants counts, and includes the lower ones', () => {
    const rights = new VolumeRights(['*:read', 'shop-*:write']);
    const all = (name: string) =>
      (['read', 'write', 'manage'] as const).filter((right) => rights.allows(right, name));
    expect(all('shop-db')).toEqual(['read', 'write']);
    expect(all('bank')).toEqual(['read']);
  });

  test.each(['', 'shop', 'shop:', ':read', 'shop:all', 'a/b:read', 'a+b:read', 'a:read\n'])(
    '%j is no grant',
    (grant) => expect(checkGrants([grant])).toMatch(/grants nothing/),
  );

  test('an empty list is refused, and never means all volumes', () => {
    expect(() => new VolumeRights([])).toThrow(/1 to 32/);
  });
});
