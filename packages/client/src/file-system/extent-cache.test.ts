import type { InodeNumber, NodeReference, VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { ExtentCache, type ExtentWindow } from './extent-cache.ts';

const FILE: NodeReference = { volume: 1 as VolumeNumber, ino: 2 as InodeNumber };

describe('kept extents', () => {
  it('keep inline bytes, not the answer that they came with', async () => {
    const answer = new Uint8Array(65_536).fill(7);
    const source = { kind: 'inline' as const, bytes: answer.subarray(1_000, 1_010) };
    const window: ExtentWindow = { size: 10, extents: [{ offset: 0, length: 10, source }] };
    const cache = new ExtentCache();
    await cache.fetch(FILE, 0, () => Promise.resolve(window));
    const kept = cache.get(FILE, 0);
    expect(kept).toEqual(window);
    const [extent] = kept?.extents ?? [];
    const bytes = extent?.source.kind === 'inline' ? extent.source.bytes : undefined;
    expect(bytes?.buffer.byteLength).toBe(10);
  });

  it('have 64 MiB of inline bytes at most, of the files that were used last', async () => {
    const length = 2 ** 20;
    const source = { kind: 'inline' as const, bytes: new Uint8Array(length) };
    const window: ExtentWindow = { size: length, extents: [{ offset: 0, length, source }] };
    const files = Array.from({ length: 100 }, (_, i) => ({ ...FILE, ino: (i + 2) as InodeNumber }));
    const cache = new ExtentCache();
    for (const file of files) {
      await cache.fetch(file, 0, () => Promise.resolve(window));
      cache.outdate(file);
      await cache.fetch(file, 0, () => Promise.resolve(window));
      cache.get(FILE, 0);
    }
    const kept = files.filter((file) => cache.get(file, 0) !== undefined);
    expect(kept).toEqual([FILE, ...files.slice(-63)]);
  });
});
