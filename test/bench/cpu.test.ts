import { describe, expect, it } from 'vitest';
import { type CpuCost, ratiosOf, rowsOf } from './cpu.ts';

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

  it('is compared pass by pass, since the speed of the machine changes between them', () => {
    const passes = (totals: number[]) => totals.map((ms) => [cost('rename', ms)]);
    expect(ratiosOf(passes([90, 1.5, 6, 3]), passes([1, 1, 4, 5]))).toEqual({ rename: 1.5 });
  });
});
