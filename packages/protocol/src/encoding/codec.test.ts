import { describe, expect, it } from 'vitest';
import { decode, decodeRequest, encode, encodeBriefly } from './codec.ts';

/** Each exceeds the buffer space that the previous one leaves in the encoder. */
const SIZES = [0, 4096, 100_000, 3_000_000];

function sample(bytes: number): unknown {
  return { timeNs: 2n ** 60n, bytes: Buffer.alloc(bytes, bytes % 251) };
}

describe('decodeRequest', () => {
  it.each([
    // A list of a value that gets the id 1, and of a reference to that id.
    ['references, which would multiply its size', '92d66900000001a178d67000000001'],
    ['a regular expression', 'd4780092a178a0'],
    ['more nested lists than the stack has room for', `${'91'.repeat(1_000_000)}00`],
    ['an end too early', '92a1'],
  ])('refuses a value with %s', (_what, hex) => {
    expect(() => decodeRequest(Buffer.from(hex, 'hex'), 'it')).toThrow(
      expect.objectContaining({ code: 'BAD_REQUEST' }),
    );
  });
});

describe('encodeBriefly', () => {
  it.each(SIZES)('gives what encode gives for %i bytes, behind the head', (size) => {
    const brief = Buffer.from(encodeBriefly(sample(size), 12).subarray(12));
    expect(brief.equals(encode(sample(size)))).toBe(true);
  });

  it('uses the same memory again', () => {
    const first = encodeBriefly(sample(4096));
    const second = encodeBriefly(sample(4096));
    expect(second.buffer === first.buffer && second.byteOffset === first.byteOffset).toBe(true);
  });

  it('leaves alone what encode has given, before and after it', () => {
    const kept: Uint8Array[] = [];
    for (const size of SIZES) {
      kept.push(encode({ size }));
      encodeBriefly(sample(size), 12).fill(0xff);
    }
    expect(kept.map((bytes) => decode(bytes))).toEqual(SIZES.map((size) => ({ size })));
  });
});
