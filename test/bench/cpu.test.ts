import { describe, expect, it } from 'vitest';
import { type CpuCost, dearerThan, rowsOf } from './cpu.ts';

function cost(operation: string, total: number): CpuCost {
  return { operation, perSecond: 1, ms: { mount: total }, total };
}

describe('processor time', () => {
  it('is the median of the passes after the first, which is told by itself', () => {
    const passes = [9, 3, 1, 2].map((ms) => [cost('rename', ms), cost('mkdir', 10 - ms)]);
    expect(rowsOf(passes)).toEqual([
      { ...cost('rename', 2), firstPassTotal: 9 },
      { ...cost('mkdir', 8), firstPassTotal: 1 },
    ]);
  });

  it('has become dearer when it grew by more than a fifth', () => {
    const before = [cost('rename', 1), cost('mkdir', 1)];
    const now = [cost('rename', 1.2), cost('mkdir', 1.21), cost('unlink', 5)];
    expect(dearerThan(before, now)).toEqual(['mkdir: 1.21 ms of processor time, 1 before']);
  });
});
