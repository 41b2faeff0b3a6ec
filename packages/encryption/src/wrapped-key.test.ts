import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { unwrapKey, wrapKey } from './wrapped-key.ts';

describe('a wrapped key', () => {
  const [key, secret] = [randomBytes(64), Buffer.from('sixteen bytes or more')];

  it('opens with its secret, and with no other', async () => {
    const wrapped = await wrapKey(key, secret);
    expect(wrapped.includes(key.subarray(0, 8))).toBe(false);
    expect(await unwrapKey(wrapped, secret)).toEqual(key);
    expect(await unwrapKey(wrapped, Buffer.from('sixteen bytes or less'))).toBeUndefined();
    expect(await unwrapKey(wrapped.subarray(0, 20), secret)).toBeUndefined();
  });

  it('of the first release still opens', async () => {
    expect(
      await unwrapKey(
        Buffer.from(
          'ASD7nGWvk9rBAHEA1rZhiFHhSwcH+CkrplcZQPqp4ZbQptbeTLO3R9F0XLlshnlfWPNGwrlpUQ5Fwbn9roYG0UEF7VefQeoluZOSj6mBvXKbDxz5UCeOc/vTt3j7Wwi0IpxJJIFxjf8+57h54g==',
          'base64',
        ),
        secret,
      ),
    ).toEqual(Buffer.alloc(64, 7));
  });
});
