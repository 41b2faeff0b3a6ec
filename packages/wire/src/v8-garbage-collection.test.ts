import { constants, PerformanceObserver } from 'node:perf_hooks';
import { describe, expect, it, vi } from 'vitest';
import { bodyPassed, garbagePercent } from './v8-garbage-collection.ts';

/** Of a collection, as the type of all entries does not tell. */
function kindOf(entry: unknown): number {
  return (entry as { readonly detail: { readonly kind: number } }).detail.kind;
}

/** The kinds of collections that V8 does until `count` of them were told. */
function collections(count: number): Promise<number[]> {
  return new Promise((resolve) => {
    const kinds: number[] = [];
    const observer = new PerformanceObserver((list) => {
      for (const entry of list.getEntries()) kinds.push(kindOf(entry));
      if (kinds.length < count) return;
      observer.disconnect();
      resolve(kinds);
    });
    observer.observe({ entryTypes: ['gc'] });
  });
}

describe('bodies that passed', () => {
  it('have young objects collected once in 8 MiB, not the whole heap', async () => {
    const collected = collections(3);
    for (let i = 0; i < 3; i++) {
      const bytes = new Uint8Array(7 * 2 ** 20);
      bodyPassed(bytes);
      bodyPassed(bytes); // to another peer
      bodyPassed(new Uint8Array(2 ** 20));
      await new Promise(setImmediate);
    }
    const kinds = await collected;
    expect(kinds.filter((kind) => kind === constants.NODE_PERFORMANCE_GC_MINOR).length).toBe(3);
  });

  it('count once when their memory is used again', () => {
    const collect = vi.spyOn(globalThis, 'setImmediate');
    const memory = new ArrayBuffer(2 ** 20);
    for (let i = 0; i < 32; i++) bodyPassed(new Uint8Array(memory));
    expect(collect).not.toHaveBeenCalled();
    collect.mockRestore();
  });

  it('leave no function to collect with behind', () => {
    expect('gc' in globalThis).toBe(false);
  });
});

describe('room for garbage', () => {
  it.each([
    [8, 300],
    [24, 200],
    [96, 50],
    [2_048, 25],
  ])('is, with %i MiB in use, %i % of that', (usedMiB, percent) => {
    expect(garbagePercent(usedMiB * 2 ** 20)).toBe(percent);
  });
});
