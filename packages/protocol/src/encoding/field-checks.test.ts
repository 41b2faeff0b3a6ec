import { describe, expect, it } from 'vitest';
import { FIELD_CHECKS, formsOf, wrongField } from './field-checks.ts';

const { any, flag, list, object, oneOf, optional, since } = FIELD_CHECKS;

describe('what a feature level adds to a shape', () => {
  const inner = object({ isNew: since(2, optional(flag)) });
  const shape = { op: any, kind: since(2, oneOf('a', 'b'), oneOf('a')), items: list(inner, 9) };

  it.each([
    { kind: 'b', items: [] },
    { kind: 'a', items: [{}, { isNew: false }] },
  ])('is refused below that level only: %j', (value) => {
    expect(wrongField(value, shape, () => 1)).toMatch(/needs feature level 2/);
    expect(wrongField(value, shape, () => 2)).toBeUndefined();
  });

  it('does not cost older values a look at the level', () => {
    const level = (): never => expect.unreachable();
    expect(wrongField({ kind: 'a', items: [{}] }, shape, level)).toBeUndefined();
  });

  it('leaves the form of the earlier level as it was', () => {
    const before = { old: { op: any, kind: oneOf('a'), items: list(object({}), 9) } };
    const after = { old: shape, added: { op: since(2, any) } };
    expect(formsOf(after, 'op', 1)).toEqual(formsOf(before, 'op', 1));
    expect(Object.keys(formsOf(after, 'op', 2))).toEqual(['old', 'added']);
  });
});
