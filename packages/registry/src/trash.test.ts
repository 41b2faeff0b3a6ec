import type { VolumeNumber, VolumeRecord } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { RegistryChange } from './commands.ts';
import { RegistryState } from './registry.ts';
import { type RegistryBench, registryAt } from './testing/registry-bench.ts';
import { trashedVolumes } from './trash.ts';

const DAY_MS = 86_400_000;
const v = 1 as VolumeNumber;
/** What is said of a volume that goes to the trash. */
const kept = { snapshots: 2, until: new Date(7 * DAY_MS).toISOString() };

/** A registry with the volume 'v', and its clock, in days. */
function withVolume(): { bench: RegistryBench; clock: { day: number } } {
  const clock = { day: 0 };
  const bench = registryAt(() => new Date(clock.day * DAY_MS).toISOString());
  bench.do({ op: 'create-volume', name: 'v', policy: { quotaBytes: 5 } });
  bench.do({ op: 'volume-ready', volume: v });
  return { bench, clock };
}

/** Removes a volume as its remover does; answers it. */
function remove(bench: RegistryBench, name: string): VolumeRecord | undefined {
  const { volume, removal } = bench.do({ op: 'begin-remove', name, force: true });
  const { number = v } = volume ?? {};
  const { revision = 0 } = removal ?? {};
  return bench.do({ op: 'volume-trashed', volume: number, revision, ...kept }).volume;
}

describe('a volume that is renamed', () => {
  const rename = { op: 'begin-rename', name: 'v', to: 'w' } as const;

  it.each([
    ['nothing', () => {}, 'w'],
    ['the same again', (bench: RegistryBench) => bench.do(rename), 'w'],
    [
      'a removal for good',
      (bench: RegistryBench) =>
        bench.do({ op: 'begin-remove', name: 'v', force: false, forGood: true }),
      'w',
    ],
    [
      'a new volume of that name',
      (bench: RegistryBench) => bench.do({ op: 'create-volume', name: 'w', policy: {} }),
      'v',
    ],
  ])('is never in the trash, with %s in between', (_, between, name) => {
    const { bench } = withVolume();
    bench.do({ op: 'set-policy', name: 'v', policy: { trashMs: 0 } });
    const { revision = 0, keepMs } = bench.do(rename).removal ?? {};
    expect(keepMs).toBeGreaterThan(0);
    between(bench);
    const { volume } = bench.do({ op: 'volume-trashed', volume: v, revision, ...kept });
    expect(volume).toMatchObject({ name, state: 'creating' });
    expect(volume?.trash?.revision).toBeGreaterThan(revision);
    expect(bench.state.volumeNamed(name)?.record.number).toBe(v);
    expect(bench.try({ op: 'delete-trash', volume: v, isDue: false }).ok).toBe(false);
  });

  it('gets no name that is taken, and none while it is being removed', () => {
    const { bench } = withVolume();
    expect(bench.try({ ...rename, to: 'v' })).toMatchObject({ code: 'EEXIST' });
    bench.do({ op: 'begin-remove', name: 'v', force: true });
    expect(bench.try(rename)).toMatchObject({ code: 'CONFLICT' });
  });
});

describe('the trash', () => {
  it('tells clones the name under which their origin came back', () => {
    const { bench } = withVolume();
    const from = { volume: v, snapshot: 's', generation: 1 };
    bench.do({ op: 'create-volume', name: 'clone', policy: {}, from });
    bench.do({ op: 'volume-ready', volume: 2 as VolumeNumber });
    remove(bench, 'v');
    bench.do({ op: 'restore-trash', volume: v, name: 'old' });
    expect(bench.state.volumeNamed('clone')?.record).toMatchObject({ from: { volumeName: 'old' } });
  });

  it('says how to free a repository that a removed volume is backed up into', () => {
    const { bench } = withVolume();
    const secrets = { password: 'p', credentials: {} };
    const repository = { name: 'r', place: '/r', id: 'ab'.repeat(32), hosts: [] };
    bench.do({ op: 'put-repository', repository, secrets, replace: false });
    const policy = { backupRepository: 'r', backupSchedule: '0 * * * *' };
    bench.do({ op: 'set-policy', name: 'v', policy });
    remove(bench, 'v');
    expect(bench.try({ op: 'remove-repository', name: 'r' })).toMatchObject({
      message: expect.stringContaining('holdfast trash restore'),
    });
  });

  it('has a removed volume, with all that is known of it, until its time is over', () => {
    const { bench, clock } = withVolume();
    const before = bench.state.volume(v);
    const trashed = remove(bench, 'v');
    expect(trashed).toMatchObject({
      state: 'trashed',
      trash: { removedAt: new Date(0).toISOString(), ...kept },
    });
    expect(bench.state.volumeNamed('v')).toBeUndefined();
    expect(bench.state.volumeCount).toBe(0);
    clock.day = 6;
    const due: RegistryChange = { op: 'delete-trash', volume: v, isDue: true };
    expect(bench.do(due)).toMatchObject({ changed: false });
    bench.do({ op: 'restore-trash', volume: v, name: 'v' });
    expect(bench.do({ op: 'cancel-create', volume: v }).changed).toBe(false);
    expect(bench.do({ op: 'volume-ready', volume: v }).volume).toEqual(before);
    remove(bench, 'v');
    clock.day = 7;
    expect(bench.do(due)).toMatchObject({ removal: { keepMs: 0 } });
    expect(trashedVolumes(bench.state.volumes)).toEqual([]);
    const restore = bench.try({ op: 'restore-trash', volume: v, name: 'v' });
    expect(restore).toMatchObject({ code: 'NOT_FOUND' });
  });

  it('takes no notice of a remover that comes back after another removal has begun', () => {
    const { bench } = withVolume();
    const begin: RegistryChange = { op: 'begin-remove', name: 'v', force: false };
    const late = bench.do(begin).removal?.revision ?? 0;
    bench.do({ op: 'cancel-remove', volume: v, revision: late });
    const { removal } = bench.do(begin);
    bench.do({ op: 'volume-trashed', volume: v, revision: late, ...kept });
    bench.do({ op: 'cancel-remove', volume: v, revision: late });
    expect([...bench.state.volumes]).toMatchObject([{ record: { state: 'ready' }, removal }]);
  });
});

const name = fc.constantFrom('a', 'b');
const volume = fc.integer({ min: 1, max: 5 }) as fc.Arbitrary<VolumeNumber>;
const revision = fc.nat({ max: 60 });
const change: fc.Arbitrary<RegistryChange> = fc.oneof(
  fc.record({
    op: fc.constant('create-volume'),
    name,
    policy: fc.record({ trashMs: fc.constantFrom(0, 60_000) }),
  }),
  fc.record({ op: fc.constant('volume-ready'), volume }),
  fc.record({ op: fc.constant('cancel-create'), volume }),
  fc.record({
    op: fc.constant('begin-remove'),
    name,
    force: fc.boolean(),
  }),
  fc
    .record({ op: fc.constant('volume-trashed'), volume, revision })
    .map((one) => ({ ...one, ...kept })),
  fc.record({ op: fc.constant('cancel-remove'), volume }),
  fc.record({ op: fc.constant('restore-trash'), volume, name }),
  fc.record({ op: fc.constant('delete-trash'), volume, isDue: fc.boolean() }),
  fc.record({ op: fc.constant('measure-trash'), volume, bytes: fc.nat() }),
) as fc.Arbitrary<RegistryChange>;

it('keeps every volume under its name or in the trash, whatever comes in whatever order', async () => {
  let trashed = 0;
  const property = (changes: readonly RegistryChange[]): void => {
    const { bench } = withVolume();
    for (const one of changes) {
      const before = [...bench.state.volumes];
      // Most removers are in time.
      const removal = before.find(({ removal: begun }) => begun !== undefined);
      const isTimely =
        one.op === 'volume-trashed' && one.revision % 2 === 0 && removal !== undefined;
      const { number } = removal?.record ?? { number: v };
      bench.try(
        isTimely ? { ...one, volume: number, revision: removal.removal?.revision ?? 0 } : one,
      );
      const after = [...bench.state.volumes];
      // Only the shard's word ends a volume, and nobody gives it here.
      expect(after.length).toBeGreaterThanOrEqual(before.length);
      const named = after.filter(({ record }) => ['creating', 'ready'].includes(record.state));
      for (const { record } of named)
        expect(bench.state.volumeNamed(record.name)?.record).toEqual(record);
      for (const { record } of after) {
        if (record.state === 'trashed') trashed++;
        expect(record.trash !== undefined || record.state !== 'trashed').toBe(true);
      }
    }
    const loaded = new RegistryState();
    for (const { key, value } of bench.state.all()) if (value) loaded.load(key, value);
    expect([...loaded.volumes]).toEqual([...bench.state.volumes]);
    expect(loaded.volumeNamed('a')).toEqual(bench.state.volumeNamed('a'));
  };
  await fc.assert(fc.property(fc.array(change, { minLength: 100, maxLength: 200 }), property), {
    numRuns: 30, // each makes a registry with its table of partitions
  });
  expect(trashed).toBeGreaterThan(100);
});
