import { DEFAULT_POLICY, type ShardId, type VolumePolicy } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import type { KnownVolume } from './concerned-volumes.ts';
import type { PeerStatus } from './status.ts';
import { impossibleCopies, missingClasses, withoutSpace } from './unmet-policies.ts';

function volume(name: string, policy: Partial<VolumePolicy> = {}): KnownVolume {
  return { name, shard: 1 as ShardId, attachedTo: [], policy: { ...DEFAULT_POLICY, ...policy } };
}

function peers(...each: readonly object[]): PeerStatus[] {
  return each.map((more, at) => ({ name: `h${at + 1}`, state: 'up', ...more }) as PeerStatus);
}

it.each([
  ['error', 7, 4, [{}, {}, {}]],
  ['warning', 5, 3, [{}, {}, {}]],
  ['warning', 4, 3, [{}, {}, {}, { isDrained: true }]],
  ['ok', 4, 3, [{}, {}, {}, { state: 'down' }]],
  ['ok', 3, 2, [{}]],
  ['error', 3, 3, [{}, {}]],
  ['ok', 3, 3, [{}, {}, { isWitness: true }]],
])('is %s with replicas=%i and min-replicas=%i on %j', (health, replicas, minReplicas, each) => {
  const asking = volume('v', { replicas, minReplicas });
  const { errors, warnings } = impossibleCopies([asking], peers(...each));
  expect([errors.length, warnings.length]).toEqual([
    Number(health === 'error'),
    Number(health === 'warning'),
  ]);
});

it('names all volumes for programs, when there are too many for people', () => {
  const many = Array.from({ length: 10 }, (_, at) => volume(`v${at}`, { replicas: 5 }));
  expect(impossibleCopies(many, peers({})).warnings.at(-1)?.volumes).toEqual(['v8', 'v9']);
});

it('names the hosts that have no disk in use of the class of a volume', () => {
  const [ssd, hdd] = ['ssd', 'hdd'].map((name) => ({ class: name, state: 'up' }));
  const hosts = peers(
    { disks: [ssd, hdd] },
    { disks: [{ ...ssd, state: 'drained' }, hdd] },
    { disks: [hdd], isWitness: true },
    { state: 'down' },
  );
  const known = [volume('fast', { class: 'ssd' }), volume('slow', { class: 'hdd' }), volume('v')];
  expect(missingClasses(known, hosts)).toMatchObject([
    { message: expect.stringMatching(/^no disk of class ssd is on h2:/), volumes: ['fast'] },
  ]);
});

it('names the volumes for which too few peers have space', () => {
  const full = { space: { freeBytes: 0 } };
  const known = [volume('usual'), volume('strict', { minReplicas: 3 })];
  const failing = (...each: object[]) => withoutSpace(known, peers(...each))[0]?.volumes;
  expect(failing({})).toBeUndefined();
  expect(failing(full, {}, {})).toEqual(['strict']);
  expect(failing(full, full, {})).toEqual(['usual', 'strict']);
});
