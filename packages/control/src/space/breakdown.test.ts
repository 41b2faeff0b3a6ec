import {
  type PeerNumber,
  sumOfTiers,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type BreakdownInput, breakDown, type SpaceParts } from './breakdown.ts';

const NO_CHUNKS = { files: 0, snapshots: 0, overwritten: 0, freed: 0, overhead: 0 };
const tiers = sumOfTiers([]);
const DISK = { totalBytes: 1000, freeBytes: 500, reserveBytes: 50, deadBytes: 7, metadataBytes: 3 };

function inputOf(
  disks: readonly BreakdownInput['hosts'][number]['disk'][],
  volumes: readonly { state: string; replicas: number; chunks: typeof NO_CHUNKS }[],
): BreakdownInput {
  return {
    hosts: disks.map((disk, at) => ({ number: at as PeerNumber, name: '', zone: '', disk })),
    volumes: volumes.map(
      ({ state, replicas }, number) => ({ number, state, policy: { replicas } }) as VolumeRecord,
    ),
    contents: new Map(volumes.map(({ chunks }, at) => [at as VolumeNumber, chunks])),
    freed: new Map(),
    partitions: disks.map((_, first) => ({
      replicas: disks.map((_disk, at) => ((first + at) % disks.length) as PeerNumber),
    })),
  };
}

it('has no negative part and adds up to each disk, whatever peers and shards say', async () => {
  const bytes = fc.oneof(fc.nat(100), fc.integer({ min: 0, max: 2 ** 45 }));
  const all = <T extends object>(like: T) =>
    fc.record(Object.fromEntries(Object.keys(like).map((key) => [key, bytes]))) as fc.Arbitrary<T>;
  const disk = fc.option(
    all({ ...DISK, liveBytes: 0 }).map((one) => ({ ...one, tiers })),
    { nil: undefined },
  );
  const volume = fc.record({
    state: fc.constantFrom('ready', 'trashed', 'removing'),
    replicas: fc.integer({ min: 1, max: 7 }),
    chunks: all(NO_CHUNKS),
  });
  await fc.assert(
    fc.property(fc.array(disk, { minLength: 1 }), fc.array(volume), (disks, volumes) => {
      const { hosts, parts } = breakDown(inputOf(disks, volumes));
      expect(hosts.map(({ space }) => space?.totalBytes)).toEqual(
        disks.map((one) => one?.totalBytes),
      );
      for (const part of Object.keys(parts) as (keyof SpaceParts)[]) {
        const each = hosts.map(({ space }) => space?.parts[part] ?? 0);
        expect(each.every((one) => Number.isInteger(one) && one >= 0)).toBe(true);
        expect(each.reduce((a, b) => a + b)).toBe(parts[part]);
      }
    }),
  );
});

it.each([
  [[100, 100], { files: 100, copies: 100, unexplained: 0, other: 680 }],
  [[131, 100], { files: 100, copies: 100, unexplained: 31, other: 649 }],
  [[100, 33], { files: 100, copies: 33, unexplained: 0, other: 747 }],
])('explains only chunks that volumes have and disks hold: %j', (live, parts) => {
  const disks = live.map((liveBytes) => ({ ...DISK, liveBytes, tiers }));
  const volume = { state: 'ready', replicas: 3, chunks: { ...NO_CHUNKS, files: 100 } };
  expect(breakDown(inputOf(disks, [volume])).parts).toMatchObject({
    ...parts,
    free: 1000,
    reserve: 100,
    freed: 14,
    metadata: 6,
  });
});

it('leaves the copies on a silent host out of the volumes, as out of the total', () => {
  const disk = { ...DISK, liveBytes: 130, tiers };
  const volumes = [
    { state: 'ready', replicas: 3, chunks: { ...NO_CHUNKS, files: 100 } },
    { state: 'ready', replicas: 1, chunks: { ...NO_CHUNKS, files: 90 } },
  ];
  const space = breakDown(inputOf([disk, disk, undefined], volumes));
  expect(space.volumes.map((volume) => volume.space?.parts)).toMatchObject([
    { files: 100, copies: 100 },
    { files: 60, copies: 0 },
  ]);
  expect(space.parts).toMatchObject({ files: 160, copies: 100, unexplained: 0 });
});

it('counts the chunks of a deleted volume as freed, and those of another only once', () => {
  const disk = { ...DISK, liveBytes: 135, deadBytes: 0, tiers };
  const input = inputOf(
    [disk, disk],
    [{ state: 'ready', replicas: 2, chunks: { ...NO_CHUNKS, freed: 30 } }],
  );
  const freed = new Map([
    [0 as VolumeNumber, 30],
    [7 as VolumeNumber, 100],
  ]);
  expect(breakDown({ ...input, freed }).parts).toMatchObject({ freed: 260, unexplained: 10 });
});
