import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { seal, sealOf, unseal } from './sealed-value.ts';

const bytes = fc.uint8Array({ maxLength: 300 });

test('a sealed value comes back under its own key, and under no other', async () => {
  await fc.assert(
    fc.property(fc.string(), fc.string(), bytes, (key, other, value) => {
      fc.pre(key !== other);
      expect(Buffer.from(unseal(key, seal(key, value)))).toEqual(Buffer.from(value));
      expect(() => unseal(other, seal(key, value))).toThrow('checksum');
    }),
  );
});

test('one flipped bit anywhere is seen, and so is a value that was cut off', async () => {
  await fc.assert(
    fc.property(bytes, fc.nat(), fc.nat(7), (value, at, bit) => {
      const sealed = seal('key', value);
      const damaged = Uint8Array.from(sealed);
      damaged[at % damaged.length]! ^= 1 << bit;
      expect(() => unseal('key', damaged)).toThrow('checksum');
      expect(() => unseal('key', sealed.subarray(0, at % sealed.length))).toThrow('checksum');
    }),
  );
});

test('the seal tells different values of one key apart', () => {
  expect(sealOf(seal('key', Buffer.from('a')))).not.toBe(sealOf(seal('key', Buffer.from('b'))));
});
