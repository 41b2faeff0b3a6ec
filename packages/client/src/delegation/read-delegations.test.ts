import { HoldfastError, LIMITS, type VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { ReadDelegations } from './read-delegations.ts';

const VOLUME = 5 as VolumeNumber;

/** A cluster that grants, and a clock that is moved by hand. */
function bench() {
  const events: string[] = [];
  const world = {
    now: 1_000,
    trustedUntil: 10_000,
    grant: true,
    isShared: false,
    fail: false,
    forgotten: 0,
    leaseLapses: 0,
    givenBack: Promise.resolve(),
    answered: Promise.resolve(),
    unsendable: undefined as HoldfastError | undefined,
  };
  let release: (() => void) | undefined;
  const delegations = new ReadDelegations({
    acquire: async () => {
      events.push('acquire');
      if (world.fail) throw new HoldfastError('NO_QUORUM');
      const delegation = { granted: world.grant, isShared: world.isShared };
      await world.answered;
      return { delegation };
    },
    forget: (_, validMs) => {
      events.push('forget');
      world.forgotten = validMs;
      return new Promise<void>((resolve) => {
        release = resolve;
      });
    },
    sync: async () => {
      if (world.unsendable !== undefined) throw world.unsendable;
    },
    leave: async () => false,
    returnDelegation: () => {
      events.push('give back');
      return world.givenBack;
    },
    trustedUntilMs: () => world.trustedUntil,
    leaseLapses: () => world.leaseLapses,
    nowMs: () => world.now,
  });
  const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const forgotten = async (): Promise<void> => {
    release?.();
    await settle();
  };
  return { events, world, delegations, settle, forgotten };
}

describe('delegations', () => {
  it('let a cache live only while held, and never beyond the trust in the lease', async () => {
    const { delegations, world, settle } = bench();
    expect(delegations.validMs(VOLUME)).toBe(0);
    delegations.used(VOLUME);
    await settle();
    expect(delegations.validMs(VOLUME)).toBe(1_000);
    world.now = world.trustedUntil - 300;
    expect(delegations.validMs(VOLUME)).toBe(300);
    world.now = world.trustedUntil + 5;
    expect(delegations.validMs(VOLUME)).toBe(0);
  });

  it('take longer to count as idle each time that they were missed', () => {
    const { delegations, world } = bench();
    const idleSeconds = [0, 1, 1, 1, 60].map((secondsUntilUse) => {
      world.now += secondsUntilUse * 1000;
      delegations.used(VOLUME);
      const usedAtMs = world.now;
      while (!delegations.findIdle(VOLUME)) world.now += 1000;
      return (world.now - usedAtMs) / 1000;
    });
    expect(idleSeconds).toEqual([8, 64, 512, 512, 8]);
  });

  it('are not trusted again after a silence in which the shard may have taken them back', async () => {
    const { delegations, world, events, settle, forgotten } = bench();
    delegations.used(VOLUME);
    await settle();
    world.leaseLapses += 1;
    expect(delegations.validMs(VOLUME)).toBe(0);
    delegations.used(VOLUME);
    await forgotten();
    world.now += 5_000;
    delegations.used(VOLUME);
    await settle();
    expect(events).toEqual(['acquire', 'forget', 'give back', 'acquire']);
    expect(delegations.validMs(VOLUME)).toBe(1_000);
  });

  it('are not trusted after a change without a verdict, and returned when the outage is over', async () => {
    const { delegations, world, events, settle } = bench();
    const failWith = async (error: HoldfastError): Promise<void> => {
      await Promise.allSettled([delegations.watch(VOLUME, Promise.reject(error))]);
      delegations.used(VOLUME);
      await settle();
    };
    delegations.used(VOLUME);
    await settle();
    await failWith(new HoldfastError('EEXIST'));
    await failWith(new HoldfastError('NO_REPLICA'));
    expect(delegations.validMs(VOLUME)).toBe(1_000);
    world.fail = true;
    await failWith(new HoldfastError('NO_QUORUM'));
    expect(delegations.validMs(VOLUME)).toBe(0);
    expect(events).not.toContain('forget');
    world.fail = false;
    delegations.used(VOLUME);
    await settle();
    expect(events).toContain('forget');
  });

  it.each(['NO_REPLICA', 'ENOSPC'] as const)(
    'are not given back for such a change while earlier ones meet %s',
    async (code) => {
      const { delegations, world, events, settle } = bench();
      delegations.used(VOLUME);
      await settle();
      world.unsendable = new HoldfastError(code);
      const change = Promise.reject(new HoldfastError('NO_QUORUM'));
      await Promise.allSettled([delegations.watch(VOLUME, change)]);
      delegations.used(VOLUME);
      await settle();
      expect(events).not.toContain('forget');
      world.unsendable = undefined;
      delegations.used(VOLUME);
      await settle();
      expect(events).toContain('forget');
    },
  );

  it('are returned again when they are recalled after the return was sent', async () => {
    const { delegations, world, events, settle, forgotten } = bench();
    const answer = Promise.withResolvers<void>();
    world.givenBack = answer.promise;
    delegations.used(VOLUME);
    await settle();
    delegations.recalled(VOLUME);
    await forgotten();
    delegations.recalled(VOLUME);
    answer.resolve();
    await settle();
    expect(events).toEqual(['acquire', 'forget', 'give back', 'give back']);
  });

  it('let the kernel cache for longer once they have been held for long', async () => {
    const { delegations, world, settle } = bench();
    delegations.used(VOLUME);
    await settle();
    world.now += 30_001;
    world.trustedUntil = world.now + 100_000;
    expect(delegations.validMs(VOLUME)).toBe(LIMITS.sessionTrustMs);
    delegations.recalled(VOLUME);
    expect(world.forgotten).toBe(LIMITS.sessionTrustMs);
  });

  it('let it cache only shortly while another host came first, until this one has had all of the volume', async () => {
    const { delegations, world, settle } = bench();
    world.isShared = true;
    world.trustedUntil = Number.POSITIVE_INFINITY;
    delegations.used(VOLUME);
    await settle();
    const times = [0, 2_000, 60_000].map((laterMs) => {
      world.now += laterMs;
      delegations.used(VOLUME, 'directory');
      return delegations.validMs(VOLUME);
    });
    expect(times).toEqual([200, 400, 1_000]);
    delegations.used(VOLUME, 'all');
    expect(delegations.validMs(VOLUME)).toBe(LIMITS.sessionTrustMs);
  });

  it('are soon asked for again by a host that has a directory to itself', async () => {
    const { delegations, events, world, settle } = bench();
    world.grant = false;
    const asked = [];
    for (const laterMs of [0, 99, 1]) {
      world.now += laterMs;
      delegations.used(VOLUME, 'directory');
      await settle();
      asked.push(events.length);
    }
    expect(asked).toEqual([1, 1, 2]);
  });

  it('reckon with what an earlier process has told the kernel', () => {
    const { delegations, world } = bench();
    world.now += 100;
    delegations.recalled(VOLUME);
    expect(world.forgotten).toBe(LIMITS.sessionTrustMs - 100);
  });

  it('are returned only after everything was forgotten, and used no longer from the recall on', async () => {
    const { delegations, events, settle, forgotten } = bench();
    delegations.used(VOLUME);
    await settle();
    delegations.recalled(VOLUME);
    expect(delegations.validMs(VOLUME)).toBe(0);
    delegations.recalled(VOLUME);
    await settle();
    expect(events).toEqual(['acquire', 'forget']);
    await forgotten();
    expect(events).toEqual(['acquire', 'forget', 'give back']);
  });

  it('are returned even when this process does not know that it holds them', async () => {
    const { delegations, events, forgotten } = bench();
    delegations.recalled(VOLUME);
    await forgotten();
    expect(events).toEqual(['forget', 'give back']);
  });

  it('are not asked for again at once after a recall, and ever later while each is recalled at once', async () => {
    const { delegations, events, world, settle, forgotten } = bench();
    const turns = [
      { heldMs: 0, pauseMs: 1_000 },
      { heldMs: 0, pauseMs: 2_000 },
      { heldMs: 1_500, pauseMs: 500 },
    ];
    for (const { heldMs, pauseMs } of turns) {
      delegations.used(VOLUME);
      await settle();
      world.now += heldMs;
      delegations.recalled(VOLUME);
      await forgotten();
      events.length = 0;
      world.now += pauseMs - 1;
      delegations.used(VOLUME);
      expect(events).toEqual([]);
      world.now += 1;
    }
    delegations.used(VOLUME);
    expect(events).toEqual(['acquire']);
  });

  it('are asked for at once when a no-cache subtree is first found', async () => {
    const { delegations, world, events, settle } = bench();
    world.grant = false;
    for (const _ of ['refused', 'news', 'no news']) {
      delegations.used(VOLUME);
      await settle();
      delegations.foundNoCache(VOLUME);
    }
    expect(events).toEqual(['acquire', 'acquire']);
  });

  it('are not taken for granted by a late answer about one that was returned', async () => {
    const { delegations, world, settle, forgotten } = bench();
    const late = Promise.withResolvers<void>();
    world.answered = late.promise;
    delegations.used(VOLUME);
    delegations.recalled(VOLUME);
    await forgotten();
    world.now += 5_000;
    world.answered = new Promise(() => {});
    delegations.used(VOLUME);
    late.resolve();
    await settle();
    expect(delegations.validMs(VOLUME)).toBe(0);
  });

  it('are not trusted when none is granted or the cluster does not answer', async () => {
    const { delegations, world, settle, events } = bench();
    world.grant = false;
    delegations.used(VOLUME);
    await settle();
    expect(delegations.validMs(VOLUME)).toBe(0);
    world.fail = true;
    world.now += 2_000;
    delegations.used(VOLUME);
    await settle();
    expect(delegations.validMs(VOLUME)).toBe(0);
    expect(events).toEqual(['acquire', 'acquire']);
  });

  it('end when they are lost, as with their session', async () => {
    const { delegations, settle } = bench();
    delegations.used(VOLUME);
    await settle();
    delegations.lost(VOLUME);
    expect(delegations.validMs(VOLUME)).toBe(0);
  });
});

describe('a delegation that is being returned', () => {
  async function slowReturn() {
    const all = bench();
    const answer = Promise.withResolvers<void>();
    all.world.givenBack = answer.promise;
    all.delegations.used(VOLUME);
    await all.settle();
    all.delegations.recalled(VOLUME);
    await all.forgotten();
    /** Programs use the volume before the shard has answered, and after. */
    const useAroundAnswer = async (): Promise<void> => {
      all.delegations.used(VOLUME);
      await all.settle();
      all.events.push('answer');
      answer.resolve();
      await all.settle();
      all.world.now += 5_000;
      all.delegations.used(VOLUME);
      await all.settle();
    };
    return { ...all, useAroundAnswer };
  }

  it('is not asked for before the answer, though its session has ended', async () => {
    const { delegations, events, useAroundAnswer } = await slowReturn();
    delegations.lost(VOLUME);
    await useAroundAnswer();
    expect(events).toEqual(['acquire', 'forget', 'give back', 'answer', 'acquire']);
  });

  it('is not asked for before the answer, though another host has asked to use the volume alone', async () => {
    const { delegations, events, forgotten, useAroundAnswer } = await slowReturn();
    await Promise.all([delegations.leave(VOLUME, () => true), forgotten()]);
    await useAroundAnswer();
    expect(events).toEqual(['acquire', 'forget', 'give back', 'forget', 'answer', 'acquire']);
  });
});

describe('tickets', () => {
  it('let an answer be cached only when the delegation was held since before the query', async () => {
    const { delegations, settle, forgotten, world } = bench();
    const early = delegations.cacheEpoch(VOLUME);
    delegations.used(VOLUME);
    await settle();
    expect(delegations.validMs(VOLUME, early)).toBe(0);
    const held = delegations.cacheEpoch(VOLUME);
    expect(delegations.validMs(VOLUME, held)).toBe(1_000);
    delegations.recalled(VOLUME);
    await forgotten();
    world.now += 4_000;
    delegations.used(VOLUME);
    await settle();
    expect(delegations.validMs(VOLUME)).toBe(1_000);
    expect(delegations.validMs(VOLUME, held)).toBe(0);
  });
});
