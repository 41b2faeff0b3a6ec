import type { VolumeNumber, VolumeRecord } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import type { Cluster } from './cluster/cluster.ts';
import { Volumes } from './volumes.ts';

const FIRST = 1 as VolumeNumber;

function record(number: number, name: string, replicas: number): VolumeRecord {
  return { number, name, state: 'ready', policy: { replicas } } as VolumeRecord;
}

/** Knows the first volume as 'site'. Since then it has become 'former', with more copies, and another one has the name. */
async function behindTheTimes(): Promise<{ volumes: Volumes; stale: VolumeRecord }> {
  const stale = record(FIRST, 'site', 2);
  let all = [stale];
  const callLeader = async (_shard: unknown, _method: string, { name }: { name?: string }) => ({
    header: { volumes: all, volume: all.find((one) => one.name === name) },
  });
  const volumes = new Volumes({ callLeader } as unknown as Cluster);
  await volumes.list();
  all = [record(FIRST, 'former', 3), record(2, 'site', 1)];
  return { volumes, stale };
}

describe('a volume that came out of the trash under another name', () => {
  it('is written with the copies that it has now', async () => {
    const { volumes } = await behindTheTimes();
    expect((await volumes.policyOf(FIRST)).replicas).toBe(3);
  });

  it('stays known by its number when its old name is forgotten', async () => {
    const { volumes, stale } = await behindTheTimes();
    await volumes.get('former');
    volumes.forget(stale);
    expect(volumes.knownByNumber(FIRST)?.name).toBe('former');
    expect((await volumes.byName('site')).number).toBe(2);
  });
});
