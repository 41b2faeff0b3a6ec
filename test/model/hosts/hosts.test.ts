import { describe, expect, it } from 'vitest';
import { IS_SHORT } from '../run-counts.ts';
import type { Mistake } from './mount.ts';
import { type Faults, NO_FAULTS, useAtRandom } from './random-use.ts';

/** Seeds for each kind of fault. As many as wanted by hand: HOLDFAST_HOSTS_RUNS=5000, HOLDFAST_SEED to begin elsewhere. */
const RUNS = Number(process.env['HOLDFAST_HOSTS_RUNS'] ?? (IS_SHORT ? 25 : 40));
const SEED = Number(process.env['HOLDFAST_SEED'] ?? 1);
/** Seeds within which a mistake is found. */
const FOUND_WITHIN = 60;

/** In which much is synced that the shard does not have yet. */
const TURNS_AND_CUTS = { turnMs: 3_000, cutEveryMs: 3_000 };

/** Seldom enough for hosts to get delegations in between. */
const UNCACHED = { uncacheEveryMs: 3_000 };

async function expectOrder(faults: Faults): Promise<void> {
  for (let seed = SEED; seed < SEED + RUNS; seed += 1)
    expect(await useAtRandom(seed, faults), `HOLDFAST_SEED=${seed}`).toBeUndefined();
}

describe('hosts that use one volume at random have one order that explains every answer', {
  timeout: 0,
}, () => {
  it('while nothing goes wrong', { tags: 'long' }, async () => {
    await expectOrder(NO_FAULTS);
  });

  it('while leaders change', async () => {
    await expectOrder({ ...NO_FAULTS, leaderEveryMs: 2_000 });
  });

  it('while mount daemons are killed', async () => {
    await expectOrder({ ...NO_FAULTS, killEveryMs: 1_000 });
  });

  it('while hosts are cut off', async () => {
    await expectOrder({ ...NO_FAULTS, cutEveryMs: 3_000 });
  });

  it('while all keep changing one directory', async () => {
    await expectOrder({ ...NO_FAULTS, isShared: true });
  });

  it('while all take turns at one directory, and leaders and mount daemons change', {
    tags: 'long',
  }, async () => {
    const changes = { leaderEveryMs: 10_000, killEveryMs: 5_000 };
    await expectOrder({ ...NO_FAULTS, isShared: true, isBusy: true, ...changes });
  });

  it('while each links and removes open files in its own directory, and mount daemons are killed', {
    tags: 'long',
  }, async () => {
    await expectOrder({ ...NO_FAULTS, withFiles: true, killEveryMs: 15_000 });
  });

  it('while each reads in the directory of another, and leaders and mount daemons change', {
    tags: 'long',
  }, async () => {
    await expectOrder({
      ...NO_FAULTS,
      withReaders: true,
      leaderEveryMs: 10_000,
      killEveryMs: 15_000,
    });
  });

  it('while each holds several directories that are recalled together, and leaders and mount daemons change', async () => {
    await expectOrder({
      ...NO_FAULTS,
      recallEveryMs: 5_000,
      leaderEveryMs: 10_000,
      killEveryMs: 10_000,
    });
  });

  it('while parts of the volume are no-cache, and leaders and mount daemons change', {
    tags: 'long',
  }, async () => {
    await expectOrder({ ...NO_FAULTS, ...UNCACHED, leaderEveryMs: 10_000, killEveryMs: 10_000 });
  });

  it('while each has the volume to itself for some seconds, and is cut off or killed', async () => {
    await expectOrder({ ...NO_FAULTS, ...TURNS_AND_CUTS, killEveryMs: 2_000 });
  });
});

describe('the search for that order finds out', { timeout: 0 }, () => {
  async function expectFound(mistake: Mistake, faults: Partial<Faults> = {}): Promise<void> {
    for (let seed = 1; seed <= FOUND_WITHIN; seed += 1)
      if ((await useAtRandom(seed, { ...NO_FAULTS, ...faults, mistake })) !== undefined) return;
    expect.fail('nobody would notice');
  }

  it('when a host goes on answering from what was recalled', async () => {
    await expectFound('keeps-what-is-recalled');
  });

  it('when the kernel does', async () => {
    await expectFound('keeps-in-kernel', { isShared: true });
  });

  it('when what was synced is not taken from the intent logs', async () => {
    await expectFound('forgets-intents', TURNS_AND_CUTS);
  });

  it('when a batch takes effect twice', async () => {
    await expectFound('sends-twice');
  });
});
