import { randomBytes } from 'node:crypto';
import type { ChunkId } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { sealChunk, unsealChunk } from './sealed-chunk.ts';

const [CHUNK, OTHER] = ['01'.repeat(16), '02'.repeat(16)] as [ChunkId, ChunkId];
const SECRET = Buffer.alloc(32, 7);
const TEXT = Buffer.alloc(100_000, 'planted text ');

describe('a sealed chunk', () => {
  it.each([
    ['text', TEXT, 1_000],
    ['random bytes', randomBytes(100_000), 100_050],
  ])('of %s shows nothing, is as small as it can be, and opens', async (_what, bytes, bytesMax) => {
    const object = await sealChunk(CHUNK, bytes, SECRET);
    expect(object.includes(bytes.subarray(0, 12))).toBe(false);
    expect(object.length).toBeLessThanOrEqual(bytesMax);
    expect(bytes.equals((await unsealChunk(CHUNK, object, SECRET)) ?? Buffer.alloc(0))).toBe(true);
  });

  it('does not open under another name or secret, or with any byte changed or missing', async () => {
    const object = await sealChunk(CHUNK, TEXT, SECRET);
    expect(await unsealChunk(OTHER, object, SECRET)).toBeUndefined();
    expect(await unsealChunk(CHUNK, object, Buffer.alloc(32, 8))).toBeUndefined();
    for (const at of object.keys()) {
      const changed = object.map((byte, index) => (index === at ? byte ^ 1 : byte));
      expect(await unsealChunk(CHUNK, changed, SECRET)).toBeUndefined();
      expect(await unsealChunk(CHUNK, object.subarray(0, at), SECRET)).toBeUndefined();
    }
  });

  it('of the first release still opens', async () => {
    const object = Buffer.from(
      'AQGj5xWSoaJcTF9BiGRIF1STumpNDsfS2IAVR6MzP7fka6mU+FwKSRChB7Tat+n5L0XSt7V7CZe9kca5cUontjbyf2CPqeWujdS5Gh+np+g=',
      'base64',
    );
    expect(await unsealChunk(CHUNK, object, SECRET)).toEqual(TEXT);
  });
});
