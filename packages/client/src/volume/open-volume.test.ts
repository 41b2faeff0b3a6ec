import {
  type Attributes,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type OperationAnswer,
  ROOT_INODE,
  type VolumeRecord,
} from '@holdfast/protocol';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { MemoryJournal } from '../session/request-journal.ts';
import { ADDRESS, create, request } from '../session/test-shard.ts';
import { ChangeLog } from '../write-back/journal/change-log.ts';
import { OpenVolumes } from './open-volumes.ts';
import { NO_CONTENTS } from './test-client.ts';

const SINGLE = { name: 'v', policy: { access: 'single' } } as VolumeRecord;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  return () => void vi.useRealTimers();
});

const settle = (ms = 0) => vi.advanceTimersByTimeAsync(ms);

/** A volume whose shard answers as `world` says, and whose kernel forgets when it is told to. */
function bench() {
  const events: string[] = [];
  const world = {
    trustedUntilMs: Number.POSITIVE_INFINITY,
    leaseLapses: 0,
    answer: { delegation: { granted: true }, isAlone: true } as OperationAnswer,
    failure: undefined as HoldfastError | undefined,
    arrival: Promise.resolve(),
  };
  const volumes = new OpenVolumes({
    records: { get: async () => events.push('refresh') } as never,
    session: { cluster: {} as never, journal: new MemoryJournal(), host: 'h', nowNs: () => 1n },
    writeBack: { log: new ChangeLog(undefined), contents: NO_CONTENTS },
    chunks: {} as never,
  });
  const { session } = volumes;
  vi.spyOn(session, 'trustedUntilMs').mockImplementation(() => world.trustedUntilMs);
  vi.spyOn(session, 'leaseLapses').mockImplementation(() => world.leaseLapses);
  vi.spyOn(session, 'execute').mockImplementation(async (_, { op }) => {
    events.push(op.replace('-delegation', ''));
    const { answer, failure, arrival } = world;
    if (failure !== undefined) throw failure;
    await arrival;
    return answer;
  });
  let kernel = Promise.withResolvers<void>();
  volumes.invalidations.listen(async ({ what }) => {
    if (what === 'overdue') events.push(what);
    if (what !== 'volume') return;
    events.push('invalidate');
    await kernel.promise;
  });
  const volume = volumes.at(ADDRESS);
  const use = async (laterMs = 0): Promise<void> => {
    await settle(laterMs);
    volume.used();
    await settle();
  };
  const forgotten = async (): Promise<void> => {
    await settle();
    kernel.resolve();
    kernel = Promise.withResolvers();
    await settle();
  };
  return { events, world, volumes, volume, delegation: volume.delegation, use, forgotten };
}

describe('a read delegation', () => {
  it('lets a cache live only while it is held, and never beyond the trust in the lease', async () => {
    const { delegation, world, use } = bench();
    expect(delegation.validMs()).toBe(0);
    await use();
    expect(delegation.validMs()).toBe(1_000);
    world.trustedUntilMs = performance.now() + 300;
    expect(delegation.validMs()).toBe(300);
    await settle(305);
    expect(delegation.validMs()).toBe(0);
  });

  it('lets an answer be cached only if it was held since before the query', async () => {
    const { volume, delegation, use, forgotten } = bench();
    const early = delegation.cacheEpoch;
    await use();
    const held = delegation.cacheEpoch;
    expect([delegation.validMs(early), delegation.validMs(held)]).toEqual([0, 1_000]);
    volume.recalled();
    await forgotten();
    await use(100);
    expect([delegation.validMs(), delegation.validMs(held)]).toEqual([1_000, 0]);
  });

  it.each([
    [false, [1_000, 1_200, LIMITS.sessionTrustMs]],
    [true, [200, 400, 1_000]],
  ])('lets the kernel cache for longer as it ages (shared: %s)', async (isShared, expected) => {
    const { delegation, world, use } = bench();
    world.answer = { delegation: { granted: true, isShared } };
    const times = [];
    for (const laterMs of [0, 2_000, 60_000]) {
      await use(laterMs);
      times.push(delegation.validMs());
    }
    expect(times).toEqual(expected);
  });

  it('is not trusted again after a silence in which the shard may have revoked it', async () => {
    const { delegation, world, events, use, forgotten } = bench();
    await use();
    world.leaseLapses += 1;
    expect(delegation.validMs()).toBe(0);
    await use();
    await forgotten();
    await use(100);
    expect(events).toEqual(['acquire', 'invalidate', 'return', 'acquire']);
    expect(delegation.validMs()).toBe(1_000);
  });

  it('is not trusted after a change without a verdict, and is returned after the outage', async () => {
    const { volume, delegation, world, events, use } = bench();
    await use();
    for (const code of ['EEXIST', 'NO_REPLICA', 'NO_QUORUM'] as const) {
      expect(delegation.validMs()).toBe(1_000);
      world.failure = new HoldfastError(code);
      await Promise.allSettled([volume.execute(create('f'), request(2), {})]);
      await use();
    }
    expect(delegation.validMs()).toBe(0);
    expect(events).not.toContain('invalidate');
    world.failure = undefined;
    await use();
    expect(events).toContain('invalidate');
  });

  it.each(['NO_REPLICA', 'ENOSPC'] as const)(
    'is not returned for such a change while earlier ones meet %s',
    async (code) => {
      const { volume, delegation, events, use } = bench();
      await use();
      vi.spyOn(volume.changes, 'sync').mockRejectedValueOnce(new HoldfastError(code));
      await Promise.allSettled([delegation.watch(Promise.reject(new HoldfastError('NO_QUORUM')))]);
      await use();
      expect(events).not.toContain('invalidate');
      await use();
      expect(events).toContain('invalidate');
    },
  );

  it('is not trusted when none is granted or the cluster does not answer, nor asked for at once again', async () => {
    const { delegation, world, events, use } = bench();
    world.answer = { delegation: { granted: false } };
    await use();
    await use(99);
    world.failure = new HoldfastError('NO_QUORUM');
    await use(1);
    expect(delegation.validMs()).toBe(0);
    expect(events).toEqual(['acquire', 'acquire']);
  });

  it('is not taken for granted by a late answer about one that was returned', async () => {
    const { volume, delegation, world, use, forgotten } = bench();
    const late = Promise.withResolvers<void>();
    world.arrival = late.promise;
    await use();
    world.arrival = Promise.resolve();
    volume.recalled();
    await forgotten();
    world.arrival = new Promise(() => {});
    await use(100);
    late.resolve();
    await settle();
    expect(delegation.validMs()).toBe(0);
  });

  it('ends when the volume is discarded, and takes the access times along', async () => {
    const { volume, delegation, use } = bench();
    await use();
    volume.accessTimes.accessed(ROOT_INODE);
    void volume.discard();
    const attributes = { ino: ROOT_INODE, atimeNs: 1n, mtimeNs: 2n, ctimeNs: 3n } as Attributes;
    expect(delegation.validMs()).toBe(0);
    expect(volume.accessTimes.shown(attributes)).toBe(attributes);
  });
});

describe('a recall', () => {
  it('stops caching at once, and returns the delegation only after the kernel has forgotten', async () => {
    const { volume, delegation, events, use, forgotten } = bench();
    await use();
    volume.recalled();
    expect(delegation.validMs()).toBe(0);
    volume.recalled();
    await settle();
    expect(events).toEqual(['acquire', 'invalidate']);
    await forgotten();
    expect(events).toEqual(['acquire', 'invalidate', 'return']);
  });

  it('waits until what an earlier process has told the kernel has expired', async () => {
    const { volume, events } = bench();
    volume.recalled();
    await settle(LIMITS.sessionTrustMs);
    expect(events).toEqual(['invalidate']);
    await settle(1_000);
    expect(events).toEqual(['invalidate', 'overdue', 'return']);
  });

  it('of an idle delegation is declined while programs use the volume', async () => {
    const { volumes, events, use } = bench();
    const { shard, volume } = ADDRESS;
    const notice = { notice: 'recall-if-idle', volume } as const;
    await use();
    for (const laterMs of [7_999, 1]) {
      expect(events).toEqual(['acquire']);
      await settle(laterMs);
      volumes.notice({ shard, session: volumes.session.idWith(shard), notice });
      await settle();
    }
    expect(events).toEqual(['acquire', 'invalidate']);
  });

  async function slowReturn() {
    const all = bench();
    const answer = Promise.withResolvers<void>();
    await all.use();
    all.world.arrival = answer.promise;
    all.volume.recalled();
    await all.forgotten();
    /** Programs use the volume before the shard has answered, and after. */
    const useAroundAnswer = async (): Promise<string[]> => {
      await all.use(100);
      all.events.push('answer');
      answer.resolve();
      await all.use(100);
      return all.events.slice(all.events.indexOf('return') + 1);
    };
    return { ...all, useAroundAnswer };
  }

  it('is answered again when it comes after the return was sent', async () => {
    const { volume, useAroundAnswer } = await slowReturn();
    volume.recalled();
    expect(await useAroundAnswer()).toEqual(['answer', 'return', 'acquire']);
  });

  it('is over before the next request, although the session has ended', async () => {
    const { volume, useAroundAnswer } = await slowReturn();
    void volume.discard();
    expect(await useAroundAnswer()).toEqual(['invalidate', 'answer', 'acquire']);
  });

  it('is over before the next request, although another host has asked for the volume', async () => {
    const { delegation, useAroundAnswer } = await slowReturn();
    await delegation.leave(
      async () => {},
      () => true,
    );
    expect(await useAroundAnswer()).toEqual(['answer', 'acquire']);
  });
});

describe('a write delegation', () => {
  const directories = [2, 3] as InodeNumber[];

  it('of the volume is not asked for without its read delegation, by which it is recalled', async () => {
    const { delegation, events } = bench();
    await delegation.acquireWrite('volume');
    expect(events).toEqual([]);
  });

  it('of the volume is not used if it was recalled before the grant arrived', async () => {
    const { volume, delegation, use } = bench();
    await use();
    const acquired = delegation.acquireWrite('volume');
    volume.recalled();
    await acquired;
    expect(delegation.local).toBeUndefined();
  });

  it('keeps its other subtrees, in a new epoch, when one is returned', async () => {
    const { delegation, world } = bench();
    world.answer = { delegation: { granted: true, directories } };
    await delegation.acquireWrite(directories);
    const { writeEpoch } = delegation;
    await delegation.returnDirectories(directories.slice(0, 1));
    expect([...delegation.directories]).toEqual([3]);
    expect(delegation.writeEpoch).not.toBe(writeEpoch);
    await delegation.returnDirectories();
    expect([delegation.local, delegation.isWhole]).toEqual([undefined, false]);
  });

  it('is not relied on at all when returning a subtree fails', async () => {
    const { delegation, world } = bench();
    world.answer = { delegation: { granted: true, directories } };
    await delegation.acquireWrite(directories);
    world.failure = new HoldfastError('NO_QUORUM');
    await expect(delegation.returnDirectories(directories.slice(0, 1))).rejects.toBe(world.failure);
    expect(delegation.local).toBeUndefined();
  });
});

describe('the right to change a volume alone', () => {
  it('needs access=single, whose setting is read again now and then', async () => {
    const { volume, events } = bench();
    const many = { name: 'v', policy: {} } as VolumeRecord;
    expect([await volume.isAlone(many), await volume.isAlone(many)]).toEqual([false, false]);
    expect(events).toEqual(['refresh']);
  });

  it('is asked for once, and is lost with the delegations even while it is asked for', async () => {
    const { volume, events } = bench();
    const both = await Promise.all([volume.isAlone(SINGLE), volume.isAlone(SINGLE)]);
    expect([both, events]).toEqual([[true, true], ['use-alone']]);
    volume.delegation.revoked();
    const opening = volume.isAlone(SINGLE);
    volume.delegation.revoked();
    expect(await opening).toBe(false);
  });

  it('is asked for again long after a refusal', async () => {
    const { volume, world } = bench();
    world.failure = new HoldfastError('NO_QUORUM');
    expect(await volume.isAlone(SINGLE)).toBe(false);
    world.failure = undefined;
    expect(await volume.isAlone(SINGLE)).toBe(false);
    await settle(60_000);
    expect([await volume.isAlone(SINGLE), await volume.isAlone(SINGLE)]).toEqual([false, true]);
  });

  it('is inherited from an earlier process', async () => {
    const { volume, events } = bench();
    volume.delegation.inheritAlone();
    expect([await volume.isAlone(SINGLE), events]).toEqual([true, []]);
  });
});
