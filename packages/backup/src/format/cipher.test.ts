import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type CipherKey, cipherKeyFrom, seal, unseal } from './cipher.ts';

const key: CipherKey = cipherKeyFrom(Buffer.from(Array.from({ length: 64 }, (_, i) => i * 3)));
const iv = Buffer.from('0123456789abcdef');

describe('a sealed message', () => {
  it('has the bytes that another implementation of Poly1305-AES gives', () => {
    const sealed = Buffer.from(seal(key, Buffer.from('more than one block'), iv));
    expect(sealed.subarray(iv.length).toString('hex')).toBe(
      'd559052256e112f2bc1c28f171d09f6bd3161e8c066330702528a4f70b1056e6841aee',
    );
  });

  it('gives back what went in, whatever the length', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (plaintext) => {
        expect(unseal(key, seal(key, plaintext, iv))).toEqual(Buffer.from(plaintext));
      }),
    );
  });

  it('is refused with any bit changed, cut at any place, or under another key', () => {
    const sealed = Buffer.from(seal(key, Buffer.from('a directory'), iv));
    for (let bit = 0; bit < sealed.length * 8; bit++) {
      const wrong = Buffer.from(sealed);
      wrong[bit >> 3] = (wrong[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      expect(() => unseal(key, wrong)).toThrow(/encrypted object/);
    }
    for (let length = 0; length < sealed.length; length++)
      expect(() => unseal(key, sealed.subarray(0, length))).toThrow(/encrypted object/);
    expect(() => unseal({ ...key, macK: key.macR }, sealed)).toThrow(/encrypted object/);
  });
});
