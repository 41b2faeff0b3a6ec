import {
  type Attributes,
  type FileAccess,
  HoldfastError,
  type InodeNumber,
  LIMITS,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ACCESSES_KEPT_MS, AccessTimes } from './access-times.ts';

const FILE = 2 as InodeNumber;
const attributes = { ino: 2, atimeNs: 1n, mtimeNs: 2n, ctimeNs: 3n } as Attributes;

describe('access times', () => {
  let told: (readonly FileAccess[])[];
  let nowNs: bigint;
  let times: AccessTimes;
  let tell: () => Promise<void>;
  beforeEach(() => {
    vi.useFakeTimers();
    told = [];
    nowNs = 10n;
    tell = async () => {};
    times = new AccessTimes({
      tell: async (accesses) => {
        told.push(accesses);
        await tell();
      },
      nowNs: () => nowNs,
    });
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  it('are seen here at once, and told to the cluster later, together', async () => {
    times.accessed(FILE);
    expect(times.shown(attributes).atimeNs).toBe(10n);
    expect(times.shown({ ...attributes, atimeNs: 4n }).atimeNs).toBe(4n);
    nowNs = 11n;
    times.accessed(FILE);
    expect(told).toEqual([]);
    await vi.advanceTimersByTimeAsync(ACCESSES_KEPT_MS);
    expect(told).toEqual([[{ ino: 2, readNs: 11n }]]);
    expect(times.shown(attributes)).toBe(attributes);
  });

  it('keep what is read while the cluster is told', async () => {
    times.accessed(FILE);
    tell = async () => {
      nowNs = 20n;
      times.accessed(FILE);
      throw new HoldfastError('NO_QUORUM');
    };
    await times.flush();
    expect(times.shown(attributes).atimeNs).toBe(20n);
    times.forget();
    expect(times.shown(attributes)).toBe(attributes);
  });

  it('are told when there are many, those of what is read meanwhile later', async () => {
    const read = (from: number, to: number) => {
      for (let ino = from; ino < to; ino++) times.accessed(ino as InodeNumber);
    };
    tell = async () => {
      await Promise.resolve();
      if (told.length === 1) read(4096, 10_000);
    };
    read(0, 4096);
    await times.flush();
    expect(told.flat()).toHaveLength(4096);
    await vi.advanceTimersByTimeAsync(ACCESSES_KEPT_MS);
    expect(new Set(told.flat().map(({ ino }) => ino)).size).toBe(10_000);
    expect(Math.max(...told.map(({ length }) => length))).toBe(LIMITS.accessesMax);
  });
});
