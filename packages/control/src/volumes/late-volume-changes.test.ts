import { codeOf, type VolumeNumber, type VolumePolicy } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { begun, FallingCluster } from '../testing/falling-cluster.ts';

const V = 1 as VolumeNumber;
const WAYS = [{}, { trashMs: 0 }];

describe('a removal that is held up', () => {
  it.each(WAYS)('spares a new volume of the name: %o', async (policy) => {
    const cluster = await begun(policy);
    const goOn = await cluster.heldUp('begin-remove', (late) => late.remove('v', true));
    await cluster.lifecycle().remove('v', true);
    const made = await cluster.lifecycle().create('v', policy, { shard: 1 });
    const outcome = await goOn().catch(codeOf);
    expect([await cluster.isReached(made.number), outcome]).toEqual([true, 'NOT_FOUND']);
  });

  it('spares the volume when that has been brought back', async () => {
    const cluster = await begun();
    const goOn = await cluster.heldUp('begin-remove', (late) => late.remove('v', true));
    await cluster.lifecycle().remove('v', true);
    await cluster.lifecycle().restore(V, 'v');
    const outcome = await goOn().catch(codeOf);
    expect([await cluster.isReached(V), outcome]).toEqual([true, 'NOT_FOUND']);
  });

  it('is done when only other things have happened', async () => {
    const cluster = await begun();
    const goOn = await cluster.heldUp('begin-remove', (late) => late.remove('v', true));
    await cluster.lifecycle().create('other', {}, { shard: 1 });
    await cluster.lifecycle().update('v', { quotaBytes: 100 });
    await goOn();
    expect(cluster.registry.volume(V)?.state).toBe('trashed');
  });

  it.each([
    ['trash-volume', {}],
    ['volume-trashed', {}],
    ['destroy-volume', { trashMs: 0 }],
    ['volume-destroyed', { trashMs: 0 }],
    ['finish-remove', { trashMs: 0 }],
  ] as const)('at %s spares a new volume of the name', async (step, policy) => {
    const cluster = await begun(policy);
    const goOn = await cluster.heldUp(step, (late) => late.remove('v', true));
    await cluster.rollForward();
    const made = await cluster.lifecycle().create('v', policy, { shard: 1 });
    await goOn();
    expect(cluster.registry.volumeNamed('v')?.record).toEqual(made);
    expect([await cluster.isReached(made.number), await cluster.problems()]).toEqual([true, []]);
  });
});

describe.each(WAYS)('the making of a volume that is held up, %o', (policy) => {
  it.each(['create-volume', 'init-volume', 'volume-ready'] as const)(
    'at %s does not bring it back when it was made and removed since',
    async (step) => {
      const cluster = new FallingCluster();
      const goOn = await cluster.heldUp(step, (late) => late.create('v', policy));
      await cluster.lifecycle().create('v', policy);
      await cluster.lifecycle().remove('v', true);
      await Promise.allSettled([goOn()]);
      await cluster.rollForward();
      expect([cluster.registry.volumeCount, await cluster.isReached(V)]).toEqual([0, false]);
    },
  );

  it('does not bring back one that was there already', async () => {
    const cluster = await begun(policy);
    const goOn = await cluster.heldUp('create-volume', (late) => late.create('v', policy));
    await cluster.lifecycle().remove('v', true);
    await expect(goOn()).rejects.toMatchObject({ code: 'CONFLICT' });
    expect(cluster.registry.volumeCount).toBe(0);
  });

  it('is done when other volumes have come and gone', async () => {
    const cluster = new FallingCluster();
    const goOn = await cluster.heldUp('create-volume', (late) =>
      late.create('v', policy, { shard: 1 }),
    );
    await cluster.lifecycle().create('other', policy);
    await cluster.lifecycle().remove('other', true);
    await expect(goOn()).resolves.toMatchObject({ name: 'v', state: 'ready' });
  });
});

describe('a change of options that is held up', () => {
  const set = (cluster: FallingCluster, policy: Partial<VolumePolicy>) =>
    cluster.lifecycle().update('v', policy, {});
  const held = (cluster: FallingCluster, policy: Partial<VolumePolicy>) =>
    cluster.heldUp('set-policy', (late) => late.update('v', policy, {}));

  it.each([200, 0])('leaves an option that was set since, to %i', async (quotaBytes) => {
    const cluster = await begun();
    const goOn = await held(cluster, { quotaBytes: 100 });
    await set(cluster, { quotaBytes });
    expect(await goOn().catch(codeOf)).toBe('CONFLICT');
    expect(cluster.policies.registry).toMatchObject({ quotaBytes });
  });

  it.each([{ quotaInodes: 9 }, { quotaBytes: 100 }])('is done after %o', async (policy) => {
    const cluster = await begun();
    const goOn = await held(cluster, { quotaBytes: 100 });
    await set(cluster, policy);
    await expect(goOn()).resolves.toMatchObject({ policy: { ...policy, quotaBytes: 100 } });
  });

  it('does not open a volume to many hosts, not even for a moment', async () => {
    const cluster = await begun();
    const since = cluster.registry.revision;
    await set(cluster, { access: 'single' });
    cluster.refuse = 'set-access';
    const late = cluster.lifecycle().update('v', { access: 'many' }, { since });
    expect(await late.catch(codeOf)).toBe('CONFLICT');
  });
});

describe('a volume that was brought back and removed again stays in the trash', () => {
  it.each(['delete-trash', 'restore-trash'] as const)('when %s was held up', async (step) => {
    const cluster = await begun();
    await cluster.lifecycle().remove('v', true);
    const goOn = await cluster.heldUp(step, (late) =>
      step === 'delete-trash' ? late.deleteTrashed(V) : late.restore(V, 'v'),
    );
    await cluster.lifecycle().restore(V, 'v');
    await cluster.lifecycle().remove('v', true);
    const outcome = await goOn().catch(codeOf);
    expect([cluster.registry.volume(V)?.state, outcome]).toEqual(['trashed', 'NOT_FOUND']);
  });
});
