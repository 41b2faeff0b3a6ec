import type { VolumePolicy, VolumeRecord } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { begun, type RegistryBench } from './testing/registry-bench.ts';

const NOTE = { op: 'note-database', name: 'v', database: 'etcd' } as const;

function withVolume(policy: Partial<VolumePolicy>, ...hosts: string[]): RegistryBench {
  const bench = begun();
  const { number } = bench.do({ op: 'create-volume', name: 'v', policy }).volume as VolumeRecord;
  bench.do({ op: 'volume-ready', volume: number });
  for (const host of hosts) bench.do({ op: 'attach', name: 'v', host });
  return bench;
}

describe('a volume in which a database was recognized', () => {
  it('is kept by the host that has it attached, until its shard knows', () => {
    const bench = withVolume({}, 'h2');
    const { volume, revision = 0 } = bench.do(NOTE);
    expect(volume).toMatchObject({ policy: { access: 'single' }, databaseHost: 'h2' });
    bench.do({ op: 'policy-told', volume: (volume as VolumeRecord).number, revision });
    const again = bench.do({ ...NOTE, runsOn: 'h1' });
    expect([again.changed, again.revision]).toEqual([false, undefined]);
    expect(again.volume).not.toHaveProperty('databaseHost');
  });

  it('is taken from the containers of other hosts only for a server that runs', () => {
    const bench = withVolume({}, 'h1', 'h2');
    const { volume } = bench.do(NOTE);
    expect([volume?.database, volume?.policy.access]).toEqual(['etcd', undefined]);
    expect(bench.do({ ...NOTE, runsOn: 'h2' }).volume).toMatchObject({
      policy: { access: 'single' },
      databaseHost: 'h2',
    });
  });

  it.each(['single', 'many'] as const)('forgets it for good when access=%s is set', (access) => {
    const bench = withVolume({});
    bench.do(NOTE);
    bench.do({ op: 'set-policy', name: 'v', policy: { access } });
    const { volume } = bench.do({ ...NOTE, runsOn: 'h1' });
    expect([volume?.database, volume?.policy.access]).toEqual([undefined, access]);
  });

  it.each([{ access: 'many' }, {}] as const)(
    'stays for many hosts when that was asked for, after it was made with %o',
    (policy) => {
      const bench = withVolume(policy);
      bench.do({ op: 'create-volume', name: 'v', policy: { access: 'many' } });
      expect(bench.do(NOTE).volume?.policy.access).toBe('many');
    },
  );

  it('can be created again with the options that it was made with', () => {
    const bench = withVolume({ quotaInodes: 9 });
    bench.do(NOTE);
    const again = bench.do({ op: 'create-volume', name: 'v', policy: { quotaInodes: 9 } });
    expect([again.changed, again.volume?.policy.access]).toEqual([false, 'single']);
  });
});
