import type { InodeNumber, NodeReference, VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { ExtentCache, type ExtentWindow, WINDOW_BYTES } from './extent-cache.ts';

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

  it('take 64 MiB at most, of the files that were used last', async () => {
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
    expect(kept).toEqual([FILE, ...files.slice(-62)]);
  });

  it('take no more than that of one large file, and no less', async () => {
    const source = { kind: 'zero', allocated: true } as const;
    const extents = Array.from({ length: 512 }, (_, offset) => ({ offset, length: 1, source }));
    const cache = new ExtentCache();
    for (let i = 0; i < 600; i++)
      await cache.fetch(FILE, i * WINDOW_BYTES, async () => ({ size: 2 ** 40, extents }));
    const all = Array.from({ length: 600 }, (_, i) => i);
    expect(all.filter((i) => cache.get(FILE, i * WINDOW_BYTES))).toEqual(all.slice(-523));
  });
});

describe('a reader of a window that is on its way', () => {
  const { signal } = new AbortController();
  const own = async (): Promise<ExtentWindow> => ({ size: 2, extents: [] });
  function onItsWay(by?: AbortSignal) {
    const cache = new ExtentCache();
    const { promise, resolve } = Promise.withResolvers<ExtentWindow>();
    void cache.fetch(FILE, 0, () => promise, by);
    return { cache, arrive: () => resolve({ size: 1, extents: [] }) };
  }

  it('waits for it, but not for another window, nor after a change', async () => {
    const { cache, arrive } = onItsWay();
    const reads = [cache.fetch(FILE, 9, own, signal), cache.fetch(FILE, WINDOW_BYTES, own, signal)];
    await cache.changing(FILE, async () => {});
    reads.push(cache.fetch(FILE, 9, own, signal));
    arrive();
    expect((await Promise.all(reads)).map(({ size }) => size)).toEqual([1, 2, 2]);
  });

  it('does not wait for a reader who may give up', async () => {
    expect(await onItsWay(signal).cache.fetch(FILE, 0, own)).toMatchObject({ size: 2 });
  });

  it('can give up itself', async () => {
    const killed = new AbortController();
    const read = onItsWay().cache.fetch(
      FILE,
      0,
      () => Promise.reject(killed.signal.reason),
      killed.signal,
    );
    killed.abort('killed');
    await expect(read).rejects.toBe('killed');
  });
});
