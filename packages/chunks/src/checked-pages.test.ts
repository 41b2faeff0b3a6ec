import { createHash } from 'node:crypto';
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import { LIMITS } from '@holdfast/protocol';
import { assert, describe, expect, it } from 'vitest';
import { CheckedPages } from './checked-pages.ts';

const BLOCK = LIMITS.checksumBlockBytes;
const PAGE = 4096;
const CONTENT = createHash('shake128', { outputLength: 3 * BLOCK + PAGE + 100 }).digest();

function pagesOf(content: Buffer): CheckedPages {
  const blocks = blockChecksums(content);
  return new CheckedPages({ file: '', offset: 0, length: content.length, blocks });
}

function flipped(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ 1, at);
  return copy;
}

describe('the checksums of pages', () => {
  it('are known only within blocks that were checked', () => {
    const pages = pagesOf(CONTENT);
    expect(pages.around(BLOCK, 1)).toBeUndefined();
    expect(pages.learn(CONTENT.subarray(BLOCK, 2 * BLOCK), 1)).toBe(true);
    expect(pages.around(BLOCK + 5, PAGE)).toEqual({ from: BLOCK, to: BLOCK + 2 * PAGE });
    expect(pages.around(BLOCK - 1, 2)).toBeUndefined();
    expect(pages.around(2 * BLOCK - 1, 2)).toBeUndefined();
  });

  it('show a flipped bit in any page, also across blocks and in the short last one', () => {
    const pages = pagesOf(CONTENT);
    expect(pages.learn(CONTENT, 0)).toBe(true);
    for (let offset = 0; offset < CONTENT.length; offset += 1_021) {
      const length = Math.min(PAGE, CONTENT.length - offset);
      const span = pages.around(offset, length);
      assert(span);
      const { from, to } = span;
      const bytes = CONTENT.subarray(from, to);
      expect(pages.matches(bytes, from)).toBe(true);
      expect(pages.matches(flipped(bytes, offset - from), from)).toBe(false);
      expect(pages.matches(flipped(bytes, offset - from + length - 1), from)).toBe(false);
    }
    expect(pages.around(CONTENT.length - 1, 2)).toBeUndefined();
  });

  it('are not learned from a damaged block, and are forgotten when it is found damaged', () => {
    const pages = pagesOf(CONTENT);
    pages.learn(CONTENT, 0);
    expect(pages.learn(flipped(CONTENT, BLOCK + 9 * PAGE), 0)).toBe(false);
    expect(pages.around(BLOCK + 9 * PAGE, 1)).toBeUndefined();
    expect(pages.around(0, BLOCK)).toEqual({ from: 0, to: BLOCK });
  });
});
