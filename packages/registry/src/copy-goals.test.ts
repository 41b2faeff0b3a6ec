import type { VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { copyGoals } from './copy-goals.ts';
import { begun, type RegistryBench } from './testing/registry-bench.ts';

const goals = ({ state }: RegistryBench): Record<string, number> =>
  Object.fromEntries(copyGoals(state.volumes).map(({ name, copies }) => [name, copies]));

describe('the number of copies that data is to have', () => {
  it('is told once it was changed, and is the highest of a volume and all that came from it', () => {
    const bench = begun();
    const make = (name: string, replicas: number, from?: number): void => {
      const origin = { volume: from as VolumeNumber, snapshot: 's', generation: 1 };
      const change = { op: 'create-volume', name, policy: { replicas } } as const;
      const { volume } = bench.do(from === undefined ? change : { ...change, from: origin });
      bench.do({ op: 'volume-ready', volume: volume?.number as VolumeNumber });
    };
    const set = (name: string, replicas: number): void => {
      bench.do({ op: 'set-policy', name, policy: { replicas } });
    };
    make('first', 2);
    make('thin', 1, 1);
    expect(goals(bench)).toEqual({});
    make('wide', 4, 2);
    expect(goals(bench)).toEqual({ first: 4, thin: 4 });
    set('wide', 3);
    expect(goals(bench)).toEqual({ first: 3, thin: 3, wide: 3 });
    set('first', 5);
    set('wide', 1);
    expect(goals(bench)).toEqual({ first: 5, thin: 1, wide: 1 });
    const [before] = copyGoals(bench.state.volumes);
    bench.do({ op: 'set-policy', name: 'first', policy: { quotaBytes: 2 ** 30 } });
    expect(copyGoals(bench.state.volumes)[0]).toEqual(before);
    set('first', 4);
    set('first', 5);
    expect(copyGoals(bench.state.volumes)[0]?.revision).toBeGreaterThan(before?.revision ?? 0);
  });
});
