import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { compressed, decompressed } from './compression.ts';

it.each(['gzip', 'zstd'] as const)(
  'notices a changed bit in what it packed with %s',
  async (how) => {
    const plain = randomBytes(40_000);
    const packed = await buffer(compressed(Readable.from([plain]), how));
    const unpack = (): Promise<Buffer> => buffer(decompressed(Readable.from([packed]), how));
    expect((await unpack()).equals(plain)).toBe(true);
    packed.writeUInt8(packed[2_000]! ^ 0x10, 2_000);
    await expect(unpack().then(() => 'unpacked')).rejects.toMatchObject({ code: 'CORRUPT' });
  },
);
