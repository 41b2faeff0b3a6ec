import { HoldfastError, type InodeNumber, type VolumeNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Page } from './listing-cache.ts';
import { type ScanSource, Scans } from './scans.ts';

const VOLUME = 5 as VolumeNumber;
const DIRECTORY = 7 as InodeNumber;
const PAGE = 200;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A directory that has just been listed, and is cached only during slices. */
function listed(pages: number, other: Partial<ScanSource> = {}) {
  const scans = new Scans();
  const seen = { slices: 0, isKept: false, fetched: [] as number[] };
  const source: ScanSource = {
    volume: VOLUME,
    isCached: () => seen.isKept || undefined,
    returnedAtMs: () => 0,
    cacheUntil: async (_, ended) => {
      Object.assign(seen, { slices: seen.slices + 1, isKept: true });
      void ended.then(() => Object.assign(seen, { isKept: false }));
    },
    fetch: async ({ after }) => seen.fetched.push(after),
    ...other,
  };
  for (let after = 0; after < pages * PAGE; after += PAGE) {
    const entries = Array.from({ length: PAGE }, (_, n) => ({ name: String(after + n) }));
    scans.listed(VOLUME, { ino: DIRECTORY, after, count: PAGE }, { entries } as unknown as Page);
  }
  const lookUp = async (count: number, gapMs = 10, nameOf: (n: number) => string = String) => {
    for (let n = 0; n < count; n++) {
      const name = { parent: DIRECTORY, name: nameOf(n) };
      scans.lookedUp(VOLUME, name);
      await scans.missed(source, name);
      await vi.advanceTimersByTimeAsync(gapMs);
    }
  };
  return { scans, seen, lookUp };
}

describe('a slice', () => {
  it('lists the pages of the names that are missed, each once, and ends soon after the last lookup', async () => {
    const { seen, lookUp } = listed(3);
    await lookUp(30, 10, (n) => String(420 - n));
    expect(seen).toEqual({ slices: 1, isKept: true, fetched: [400, 200] });
    await vi.advanceTimersByTimeAsync(100);
    expect(seen.isKept).toBe(false);
  });

  it.each<[string, number, (n: number) => string]>([
    ['one name again and again', 10, () => '1'],
    ['names that were not listed', 10, (n) => `new ${n}`],
    ['a name now and then', 600, String],
  ])('is not for %s', async (_, gapMs, nameOf) => {
    const { seen, lookUp } = listed(3);
    await lookUp(50, gapMs, nameOf);
    expect(seen.slices).toBe(0);
  });

  it.each<[string, Partial<ScanSource>]>([
    ['is cached', { isCached: () => true }],
    ['must not be cached', { isCached: () => false }],
    ['is still being dropped from the cache', { returnedAtMs: () => Number.POSITIVE_INFINITY }],
  ])('is not for a directory that %s', async (_, source) => {
    const { seen, lookUp } = listed(3, source);
    await lookUp(50);
    expect(seen.slices).toBe(0);
  });

  it('is not for the last few names', async () => {
    const { seen, lookUp } = listed(1);
    await lookUp(PAGE);
    expect(seen.slices).toBe(1);
  });

  it('ends for good when this host changes a name there', async () => {
    const { scans, seen, lookUp } = listed(3);
    await lookUp(10);
    scans.changed(VOLUME, DIRECTORY);
    await lookUp(1);
    expect(seen.isKept).toBe(false);
    await lookUp(200);
    expect(seen.slices).toBe(1);
  });

  it('comes once a second at first, and rarely for a program that never stops', async () => {
    const { seen, lookUp } = listed(20);
    await lookUp(200, 50);
    expect(seen.slices).toBe(10);
    await lookUp(1_000, 50);
    seen.slices = 0;
    await lookUp(200, 50);
    expect(seen.slices).toBe(2);
  });

  it('leaves a refusal to the lookup, and passes an outage on', async () => {
    const failing = (code: 'ESTALE' | 'NO_QUORUM') =>
      listed(3, { fetch: () => Promise.reject(new HoldfastError(code)) }).lookUp(10);
    await failing('ESTALE');
    await expect(failing('NO_QUORUM')).rejects.toMatchObject({ code: 'NO_QUORUM' });
  });
});
