import type { ChunkId } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { getChunkId, setChunkId } from './chunk-id-codec.ts';

it('keeps ids apart that share a slot, in any order of reading and writing', async () => {
  const word = fc.constantFrom('00000000', 'ffff0000');
  const id = fc.tuple(word, word, word, word).map((words) => words.join('') as ChunkId);
  await fc.assert(
    fc.property(id, fc.boolean(), (chunk, isRead) => {
      const bytes = Buffer.alloc(17);
      const view = new DataView(bytes.buffer);
      if (isRead) bytes.write(chunk, 1, 'hex');
      else setChunkId(view, 1, chunk);
      expect(isRead ? getChunkId(view, 1) : bytes.toString('hex', 1)).toBe(chunk);
    }),
    { numRuns: 1_000 },
  );
});

it('refuses a malformed id, and bytes that end too early', () => {
  const view = new DataView(new ArrayBuffer(16));
  expect(() => setChunkId(view, 0, 'x'.padEnd(32, '0') as ChunkId)).toThrow('malformed');
  expect(() => getChunkId(view, 1)).toThrow(RangeError);
});
