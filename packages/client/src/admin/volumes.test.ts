import { HoldfastError, LIMITS, type VolumeNumber, type VolumeRecord } from '@holdfast/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Cluster } from '../cluster/cluster.ts';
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

it('lists once for many unknown numbers, and again for a volume that is newer than that listing', async () => {
  const all = Array.from({ length: 100 }, (_, i) => record(i + 1, `v${i}`, 3));
  const callLeader = vi.fn<() => Promise<unknown>>(async () => ({ header: { volumes: [...all] } }));
  const volumes = new Volumes({ callLeader } as unknown as Cluster);
  const killed = volumes.byNumber(FIRST, AbortSignal.abort()).catch((error: unknown) => error);
  all.push(record(101, 'new', 3));
  expect(await Promise.all(all.map(({ number }) => volumes.byNumber(number)))).toEqual(all);
  expect(await killed).toMatchObject({ code: 'EINTR' });
  expect(callLeader).toHaveBeenCalledTimes(2);
});

it.each([
  ['cannot tell whether that is late', { mayBeLate: true }, [1, 2]],
  ['knows that it is late', {}, [1]],
])('asks anew for a volume, or not, when the registry %s', async (_, detail, expected) => {
  const sent: unknown[] = [];
  const callLeader = async (_shard: unknown, method: string, { since }: { since?: number }) => {
    if (method === 'registry.revision') return { header: { revision: sent.length + 1 } };
    if (sent.push(since) === 1) throw new HoldfastError('CONFLICT', undefined, { detail });
    return { header: { volume: record(FIRST, 'v', 3) } };
  };
  await Promise.allSettled([new Volumes({ callLeader } as unknown as Cluster).create('v')]);
  expect(sent).toEqual(expected);
});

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

describe('the policy for writing, after it was changed from one copy to three', () => {
  afterEach(() => vi.useRealTimers());

  async function changedAgo(ms: number) {
    vi.useFakeTimers({ toFake: ['performance'] });
    const callLeader = vi.fn<() => Promise<unknown>>(async () => ({
      header: { volume: record(FIRST, 'v', 1) },
    }));
    const volumes = new Volumes({ callLeader } as unknown as Cluster);
    await volumes.get('v');
    await volumes.policyOf(FIRST);
    callLeader.mockClear().mockResolvedValue({ header: { volume: record(FIRST, 'v', 3) } });
    vi.advanceTimersByTime(ms);
    return { volumes, callLeader };
  }

  it('is waited for by all writers when it is too old, with one query', async () => {
    const { volumes, callLeader } = await changedAgo(LIMITS.policyKnownMs);
    const policies = await Promise.all([volumes.policyOf(FIRST), volumes.policyOf(FIRST)]);
    expect(policies).toEqual([{ replicas: 3 }, { replicas: 3 }]);
    expect(callLeader).toHaveBeenCalledOnce();
  });

  it('is renewed before a busy writer has to wait', async () => {
    const { volumes } = await changedAgo(LIMITS.policyKnownMs / 2);
    expect(volumes.recentPolicy(FIRST)).toEqual({ replicas: 1 });
    await new Promise((resolve) => setImmediate(resolve));
    vi.advanceTimersByTime(LIMITS.policyKnownMs / 2);
    expect(volumes.recentPolicy(FIRST)).toEqual({ replicas: 3 });
  });

  it('is the last known one in an outage, and the next write does not wait', async () => {
    const { volumes, callLeader } = await changedAgo(LIMITS.policyKnownMs);
    callLeader.mockRejectedValue(new Error('nobody leads'));
    expect(await volumes.policyOf(FIRST)).toEqual({ replicas: 1 });
    expect(volumes.recentPolicy(FIRST)).toEqual({ replicas: 1 });
  });
});

it('lists all pages, and a name once that went to another volume in between', async () => {
  const pages = new Map([
    [0, { volumes: [record(1, 'a', 3), record(2, 'b', 3)], next: 2 }],
    [2, { volumes: [record(3, 'b', 3)] }],
  ]);
  const callLeader = async (_shard: unknown, _method: string, { after }: { after: number }) => ({
    header: pages.get(after),
  });
  const listed = await new Volumes({ callLeader } as unknown as Cluster).list();
  expect(listed.map(({ number }) => number)).toEqual([1, 3]);
});
