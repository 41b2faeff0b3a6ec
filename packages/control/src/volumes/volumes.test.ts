import { HoldfastError, type ShardId, type VolumeNumber } from '@holdfast/protocol';
import { trashedVolumes } from '@holdfast/registry';
import type { RunInShard } from '@holdfast/shard/calls/shard-calls';
import { describe, expect, it } from 'vitest';
import { begun, type FallingCluster, fallOver } from '../testing/falling-cluster.ts';
import type { VolumeLifecycle } from './volumes.ts';

describe('a clone in another shard than its snapshot', () => {
  const place = { from: 'v@s', shard: 2 };
  const cloned = async (): Promise<FallingCluster> => {
    const cluster = await begun({ trashMs: 0 });
    await cluster.lifecycle().create('c', {}, place);
    return cluster;
  };

  it('is made with its hold or not at all, wherever its maker falls over', async () => {
    const steps = await fallOver(
      begun,
      (lifecycle) => lifecycle.create('c', {}, place),
      async (cluster) => {
        const made = cluster.registry.volumeNamed('c')?.record;
        expect(made?.state ?? 'ready').toBe('ready');
        const count = made === undefined ? 0 : 1;
        expect([cluster.clones, cluster.holds]).toEqual([count, count]);
        expect(await cluster.problems()).toEqual([]);
      },
    );
    expect(steps).toBe(4); // created, held, cloned, ready
  });

  it('is removed with its hold, wherever its remover falls over', async () => {
    const steps = await fallOver(
      cloned,
      (lifecycle) => lifecycle.remove('c', true),
      async (cluster) => {
        const left = cluster.registry.volumeNamed('c') === undefined ? 0 : 1;
        expect([cluster.clones, cluster.holds]).toEqual([left, left]);
        expect(await cluster.problems()).toEqual([]);
        if (left > 0) return;
        await cluster.lifecycle().remove('v', true);
      },
    );
    expect(steps).toBeGreaterThan(5);
  });

  it('leaves no hold when its shard refuses it', async () => {
    const cluster = await begun();
    const held = { usedBytes: 0, usedInodes: 1, nextInode: 2, depth: 0 };
    cluster.refuse = 'clone-remote';
    await expect(cluster.lifecycle().create('c', {}, place)).rejects.toMatchObject({
      code: 'ENOSPC',
    });
    expect([cluster.clones, cluster.holds]).toEqual([0, 0]);
    expect(cluster.registry.volumeNamed('c')).toBeUndefined();
    // Commands that were under way come too late.
    const by = 2 as VolumeNumber;
    const hold = { op: 'hold-snapshot', snapshot: 's', generation: 1, by } as const;
    expect(() => cluster.do(1 as ShardId, 1 as VolumeNumber, hold)).toThrow(/given up/);
    const where = { shard: 1 as ShardId, from: 1 as VolumeNumber, generation: 1, held };
    const bounds = { quotaBytes: 0, quotaInodes: 0 };
    const clone = { op: 'clone-remote', name: 'c', ...where, ...bounds } as const;
    expect(() => cluster.do(2 as ShardId, by, clone)).toThrow(/destroyed/);
    expect(await cluster.problems()).toEqual([]);
  });

  it('keeps its snapshot while that goes, and is asked for again without it', async () => {
    const cluster = await cloned();
    cluster.do(1 as ShardId, 1 as VolumeNumber, { op: 'remove-snapshot', name: 's' });
    const again = await cluster.lifecycle().create('c', {}, place);
    expect(again).toMatchObject({ number: 2, shard: 2, from: { shard: 1, volumeName: 'v' } });
    await expect(cluster.lifecycle().remove('v', true)).rejects.toMatchObject({ code: 'EBUSY' });
    await cluster.lifecycle().remove('c', true);
    await cluster.lifecycle().remove('v', true);
    expect(await cluster.problems()).toEqual([]);
  });
});

describe('the trash', () => {
  const trashed = async (): Promise<FallingCluster> => {
    const cluster = await begun();
    await cluster.lifecycle().remove('v', true);
    return cluster;
  };
  const v = 1 as VolumeNumber;
  /** What is there of the volume: in the registry, and by a look as a mount has it. */
  const stateOf = async (cluster: FallingCluster): Promise<string> => {
    expect(await cluster.problems()).toEqual([]);
    const state = cluster.registry.volume(v)?.state ?? 'gone';
    const isReached = await cluster.isReached(v);
    return isReached ? `${state}, reached` : state;
  };

  it('gets a removed volume, or the volume is as it was, wherever its remover falls over', async () => {
    const seen = new Set<string>();
    const steps = await fallOver(
      begun,
      (lifecycle) => lifecycle.remove('v', true),
      async (cluster) => void seen.add(await stateOf(cluster)),
    );
    expect([...seen].sort()).toEqual(['ready, reached', 'trashed']);
    expect(steps).toBe(3); // begun, out of reach, in the trash
  });

  it('gives it back with its snapshots, or keeps it, wherever who wants it falls over', async () => {
    const seen = new Set<string>();
    const steps = await fallOver(
      trashed,
      (lifecycle) => lifecycle.restore(v, 'w'),
      async (cluster) => {
        seen.add(await stateOf(cluster));
        expect(cluster.registry.volume(v)?.name).toBe(seen.has('ready, reached') ? 'w' : 'v');
        expect(await cluster.snapshots()).toMatchObject([{ name: 's' }]);
      },
    );
    expect([...seen].sort()).toEqual(['ready, reached', 'trashed']);
    expect(steps).toBe(3); // begun, in reach, ready
  });

  it('lets go of it for good, wherever who does that falls over', async () => {
    const seen = new Set<string>();
    await fallOver(
      trashed,
      (lifecycle) => lifecycle.deleteTrashed(v),
      async (cluster) => void seen.add(await stateOf(cluster)),
    );
    expect([...seen].sort()).toEqual(['gone', 'trashed']);
  });

  it('keeps a volume as long as a clone shows its data', async () => {
    const cluster = await begun();
    await cluster.lifecycle().create('c', {}, { from: 'v@s', shard: 2 });
    await cluster.lifecycle().remove('v', true);
    await expect(cluster.lifecycle().deleteTrashed(v)).rejects.toMatchObject({ code: 'EBUSY' });
    await cluster.lifecycle().remove('c', true);
    await expect(cluster.lifecycle().deleteTrashed(v)).rejects.toThrow(/c in the trash/);
    await cluster.lifecycle().deleteTrashed(2 as VolumeNumber);
    await cluster.lifecycle().deleteTrashed(v);
    expect(await stateOf(cluster)).toBe('gone');
  });

  it('gets two volumes of one name, and not one that the shard refuses to give up', async () => {
    const cluster = await trashed();
    await cluster.lifecycle().create('v', {}, { shard: 1 });
    await expect(cluster.lifecycle().restore(v, 'v')).rejects.toMatchObject({ code: 'EEXIST' });
    cluster.do(1 as ShardId, 2 as VolumeNumber, { op: 'create-snapshot', name: 's' });
    await expect(cluster.lifecycle().remove('v', false)).rejects.toMatchObject({
      code: 'ENOTEMPTY',
    });
    expect(cluster.registry.volumeNamed('v')).toMatchObject({ record: { state: 'ready' } });
    await cluster.lifecycle().remove('v', true);
    expect(trashedVolumes(cluster.registry.volumes).map(({ number }) => number)).toEqual([2, 1]);
  });

  it('gets a volume of whose removal one try has met a full log, and another has not', async () => {
    const cluster = await begun();
    const goOn = await cluster.heldUp('trash-volume', (lifecycle) => lifecycle.remove('v', true));
    cluster.refuse = 'trash-volume';
    const failure = await cluster
      .lifecycle()
      .remove('v', true)
      .catch((error: unknown) => error);
    cluster.refuse = '';
    await goOn();
    expect(await stateOf(cluster)).toBe('trashed');
    const message = expect.stringContaining('goes on by itself');
    expect(failure).toMatchObject({ code: 'ENOSPC', message });
  });

  it('gets the volumes of other shards while one does not answer', async () => {
    const cluster = await begun();
    await cluster.lifecycle().create('other', {}, { from: 'v@s', shard: 2 });
    for (const name of ['v', 'other']) {
      cluster.left = 1; // it falls over when the removal is begun
      await expect(cluster.lifecycle().remove(name, true)).rejects.toMatchObject({
        code: 'NO_QUORUM',
      });
    }
    cluster.silent = 1;
    await expect(cluster.rollForward()).rejects.toMatchObject({ code: 'NO_QUORUM' });
    expect(trashedVolumes(cluster.registry.volumes).map(({ name }) => name)).toEqual(['other']);
  });
});

it('leaves a volume to one host when the registry refuses the change that would open it to many', async () => {
  const cluster = await begun({ access: 'single' });
  const accesses: unknown[] = [];
  const run = cluster.run;
  Object.assign(cluster, {
    run: (...call: Parameters<RunInShard>) => {
      const [, , operation] = call;
      if (operation.op === 'set-access') accesses.push(operation.access);
      return run(...call);
    },
  });
  const change = { access: 'many', minReplicas: 9 } as const;
  await expect(cluster.lifecycle().update('v', change)).rejects.toBeInstanceOf(HoldfastError);
  expect(accesses).toEqual(['many', 'single']);
});

describe.each([
  { op: 'trash-volume', policy: {} },
  { op: 'destroy-volume', policy: { trashMs: 0 } },
] as const)('a removal whose $op was refused, and of which another try is under way', (way) => {
  const v = 1 as VolumeNumber;
  const refused = async (): Promise<[FallingCluster, () => Promise<unknown>]> => {
    const cluster = await begun(way.policy);
    const goOn = await cluster.heldUp(way.op, (lifecycle) => lifecycle.remove('v', false));
    await cluster.rollForward();
    return [cluster, goOn];
  };

  it('leaves the volume alone when that has been emptied since', async () => {
    const [cluster, goOn] = await refused();
    cluster.do(1 as ShardId, v, { op: 'remove-snapshot', name: 's' });
    const outcome = await goOn().catch((error: HoldfastError) => error.code);
    await cluster.rollForward();
    const left = [cluster.registry.volume(v)?.state, await cluster.isReached(v), outcome];
    expect(left).toEqual(['ready', true, 'CONFLICT']);
    await cluster.lifecycle().remove('v', false);
    expect(await cluster.isReached(v)).toBe(false);
  });

  it('tells each try what is in the way', async () => {
    const [, goOn] = await refused();
    await expect(goOn()).rejects.toMatchObject({ code: 'ENOTEMPTY' });
  });
});

describe('a change of options', () => {
  const expectAgreement = async ({ policies }: FallingCluster): Promise<void> =>
    expect(policies.shard).toEqual(policies.registry);

  it.each([
    ['many', 'single'],
    ['single', 'many'],
  ] as const)('from %s to %s is in both or neither, wherever it falls over', async (from, to) => {
    await fallOver(
      () => begun({ access: from }),
      (lifecycle) => lifecycle.update('v', { quotaBytes: 100, access: to }),
      expectAgreement,
    );
  });

  it('reaches the shard after a removal that was refused, and after the trash', async () => {
    const cluster = await begun();
    cluster.left = 1;
    await expect(cluster.lifecycle().update('v', { quotaBytes: 100 })).rejects.toThrow(
      /are changed, but not yet in force/,
    );
    await expect(cluster.lifecycle().remove('v', false)).rejects.toThrow(/snapshot/);
    await cluster.lifecycle().remove('v', true);
    await cluster.rollForward();
    await cluster.lifecycle().restore(1 as VolumeNumber, 'v');
    await cluster.rollForward();
    expect(cluster.policies.shard.quotaBytes).toBe(100);
    // Nothing is left to do.
    cluster.silent = 1;
    await cluster.rollForward();
  });

  it.each(['set-quota', 'set-access'] as const)(
    'whose %s has had to wait does not undo a later one',
    async (op) => {
      const cluster = await begun();
      const goOn = await cluster.heldUp(op, (lifecycle) =>
        lifecycle.update('v', { quotaBytes: 100, access: 'single' }),
      );
      await cluster.lifecycle().update('v', { quotaBytes: 200, access: 'many' });
      await goOn();
      expect(cluster.policies.shard).toEqual({ quotaBytes: 200, access: 'many' });
    },
  );

  it('does not keep the volume for a host whose containers have ended while it waited', async () => {
    const cluster = await begun();
    const use = await cluster.lifecycle().attach('v', 'a');
    const goOn = await cluster.heldUp('set-quota', (lifecycle) =>
      lifecycle.update('v', { access: 'single' }),
    );
    await cluster.lifecycle().detach('v', 'a', use);
    await goOn();
    expect(cluster.attached).toEqual([]);
  });
});

describe.each(['many', 'single'] as const)(
  'a try to attach that comes late, access=%s',
  (access) => {
    const nth = (count: number, by = 'driver') => ({ by, count });
    const users = (cluster: FallingCluster): unknown =>
      cluster.registry.volumeNamed('v')?.record.attachedTo;

    it('does not keep the volume for a host that has detached it since', async () => {
      const cluster = await begun({ access });
      const use = await cluster.lifecycle().attach('v', 'a', nth(2));
      await cluster.lifecycle().detach('v', 'a', use);
      await Promise.allSettled([cluster.lifecycle().attach('v', 'a', nth(1))]);
      expect([users(cluster), cluster.attached]).toEqual([[], []]);
      await cluster.lifecycle().remove('v', true);
    });

    it('does not end the use that a later try has begun', async () => {
      const cluster = await begun({ access });
      const use = await cluster.lifecycle().attach('v', 'a', nth(2));
      cluster.refuse = 'attach-volume';
      await Promise.allSettled([cluster.lifecycle().attach('v', 'a', nth(1))]);
      expect(users(cluster)).toEqual(['a']);
      await cluster.lifecycle().detach('v', 'a', use);
      expect(users(cluster)).toEqual([]);
    });

    it('is not mistaken for one of another host, of a new driver, or of one that does not count', async () => {
      const cluster = await begun({ access });
      await cluster.lifecycle().attach('v', 'a', nth(5));
      await cluster.lifecycle().attach('v', 'b', nth(1));
      await cluster.lifecycle().attach('v', 'a', nth(1, 'next driver'));
      await cluster.lifecycle().attach('v', 'a');
      expect(users(cluster)).toEqual(['a', 'b']);
    });
  },
);

describe('a volume for one host at a time', () => {
  it('is free for programs of other hosts when an attach reaches the shard after its detach', async () => {
    const cluster = await begun({ access: 'single' });
    const goOn = await cluster.heldUp('attach-volume', (lifecycle) => lifecycle.attach('v', 'a'));
    await cluster.lifecycle().detach('v', 'a', await cluster.lifecycle().attach('v', 'a'));
    await goOn();
    expect(cluster.attached).toEqual([]);
    await cluster.lifecycle().attach('v', 'a');
    expect(cluster.attached).toEqual(['a']);
  });

  it("is kept for a host whose attach reaches the shard after another host's detach", async () => {
    const cluster = await begun({ access: 'single' });
    const use = await cluster.lifecycle().attach('v', 'a');
    const goOn = await cluster.heldUp('attach-volume', (lifecycle) => lifecycle.attach('v', 'b'));
    await cluster.lifecycle().detach('v', 'a', use);
    await goOn();
    expect(cluster.attached).toEqual(['b']);
  });
});

describe('a volume for one host at a time, when containers of another host want it', () => {
  it('is not kept for a host whose attach came after its detach', async () => {
    const cluster = await begun({ access: 'single' });
    const goOn = await cluster.heldUp('attach-volume', (lifecycle) => lifecycle.attach('v', 'a'));
    await cluster.lifecycle().detach('v', 'a', undefined);
    await goOn();
    await cluster.lifecycle().attach('v', 'b');
    expect(cluster.attached).toEqual(['b']);
  });

  it('is not kept for a host whose release fell over', async () => {
    const cluster = await begun({ access: 'single' });
    await cluster.lifecycle().attach('v', 'gone');
    cluster.left = 1;
    await expect(cluster.lifecycle().release('v', 'gone', true)).rejects.toThrow(/majority/);
    await cluster.lifecycle().attach('v', 'b');
    expect(cluster.attached).toEqual(['b']);
  });

  it('is kept for a host whose earlier detach reaches the shard after its attach', async () => {
    const cluster = await begun({ access: 'single' });
    const first = await cluster.lifecycle().attach('v', 'a');
    const goOn = await cluster.heldUp('detach-volume', (one) => one.detach('v', 'a', first));
    const second = await cluster.lifecycle().attach('v', 'a');
    await goOn();
    expect(cluster.attached).toEqual(['a']);
    // Another host's try in between does not make a detach late.
    await cluster.lifecycle().attach('v', 'b');
    await cluster.lifecycle().detach('v', 'a', second);
    expect(cluster.attached).toEqual(['b']);
  });

  it('is kept for a host that has attached it while that one waited', async () => {
    const cluster = await begun({ access: 'single' });
    const goOn = await cluster.heldUp('set-access', (lifecycle) => lifecycle.attach('v', 'b'));
    await cluster.lifecycle().attach('v', 'a');
    await goOn();
    expect(cluster.attached).toContain('a');
  });
});

describe('a removal that is asked for again because its answer was lost', () => {
  const remove = (cluster: FallingCluster): Promise<unknown> =>
    cluster.lifecycle().remove('v', true, { request: 'r' });

  it.each([{}, { trashMs: 0 }])(
    'succeeds, and spares a new volume of the name: %o',
    async (policy) => {
      const cluster = await begun(policy);
      await remove(cluster);
      await remove(cluster);
      await cluster.lifecycle().create('v', {}, { shard: 1 });
      await remove(cluster);
      expect(cluster.registry.volumeNamed('v')?.record).toMatchObject({
        number: 2,
        state: 'ready',
      });
      expect(await cluster.problems()).toEqual([]);
    },
  );

  it('spares the volume when that has been brought back', async () => {
    const cluster = await begun();
    await remove(cluster);
    await cluster.lifecycle().restore(1 as VolumeNumber, 'v');
    await expect(remove(cluster)).rejects.toMatchObject({ code: 'CONFLICT' });
    expect(await cluster.isReached(1 as VolumeNumber)).toBe(true);
  });
});

it('a clone that was given up is not made by a try that comes late', async () => {
  const cluster = await begun({ trashMs: 0 });
  const clone = (lifecycle: VolumeLifecycle) => lifecycle.create('c', {}, { from: 'v@s' });
  const goOn = await cluster.heldUp('clone-volume', clone);
  cluster.refuse = 'clone-volume';
  await expect(clone(cluster.lifecycle())).rejects.toMatchObject({ code: 'ENOSPC' });
  cluster.refuse = '';
  await Promise.allSettled([goOn()]);
  expect([cluster.registry.volumeNamed('c'), cluster.holds]).toEqual([undefined, 0]);
  await cluster.lifecycle().remove('v', true);
  expect(await cluster.problems()).toEqual([]);
});

describe('a removal that fell over is finished', () => {
  const failing = async (
    cluster: FallingCluster,
    action: (lifecycle: VolumeLifecycle) => Promise<unknown>,
  ): Promise<void> => {
    cluster.left = 1;
    await expect(action(cluster.lifecycle())).rejects.toMatchObject({ code: 'NO_QUORUM' });
  };
  const removeLater = async (cluster: FallingCluster, shard: number): Promise<void> => {
    await cluster.lifecycle().create('w', {}, { from: 'v@s', shard });
    await failing(cluster, (lifecycle) => lifecycle.remove('w', true));
  };

  it('while its shard has no space for an older volume that is being made', async () => {
    const cluster = await begun();
    await failing(cluster, (lifecycle) => lifecycle.create('new', {}, { shard: 1 }));
    await removeLater(cluster, 1);
    cluster.refuse = 'init-volume';
    await expect(cluster.rollForward()).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(cluster.registry.volumeNamed('w')).toBeUndefined();
  });

  it('while a clone beside it waits for the shard of its snapshot', async () => {
    const cluster = await begun();
    await failing(cluster, (lifecycle) => lifecycle.create('c', {}, { from: 'v@s', shard: 2 }));
    await removeLater(cluster, 2);
    cluster.silent = 1;
    await expect(cluster.rollForward()).rejects.toMatchObject({ code: 'NO_QUORUM' });
    expect(cluster.registry.volumeNamed('w')).toBeUndefined();
  });
});

it('says that a volume whose shard has no space is made later', async () => {
  const cluster = await begun();
  cluster.refuse = 'init-volume';
  const message = expect.stringContaining('goes on by itself');
  const create = cluster.lifecycle().create('new', {}, { shard: 1 });
  await expect(create).rejects.toMatchObject({ code: 'ENOSPC', message });
  cluster.refuse = '';
  await cluster.rollForward();
  expect(cluster.registry.volumeNamed('new')?.record.state).toBe('ready');
});

it('brings a volume back from the trash although the end of its making comes late', async () => {
  const cluster = await begun();
  const made = 2 as VolumeNumber;
  const goOn = await cluster.heldUp('volume-ready', (one) => one.create('w', {}, { shard: 1 }));
  await cluster.rollForward();
  await cluster.lifecycle().remove('w', true);
  cluster.left = 1;
  await expect(cluster.lifecycle().restore(made, 'w')).rejects.toThrow(/majority/);
  await Promise.allSettled([goOn()]);
  await cluster.rollForward();
  const state = cluster.registry.volume(made)?.state;
  expect([state, await cluster.isReached(made)]).toEqual(['ready', true]);
});
