import { execFileSync } from 'node:child_process';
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

it.each(['xz', 'bzip2'] as const)(
  'unpacks %s in small pieces, however much it stands for',
  async (how) => {
    const stream = execFileSync(how, ['-1'], { input: Buffer.alloc(2 ** 20) });
    const packed = Buffer.concat(Array.from({ length: 16 }, () => stream));
    const lengths: number[] = [];
    for await (const { length } of decompressed(Readable.from([packed]), how)) lengths.push(length);
    expect(lengths.reduce((sum, length) => sum + length)).toBe(2 ** 24);
    expect(Math.max(...lengths)).toBeLessThanOrEqual(2 ** 20);
  },
);
