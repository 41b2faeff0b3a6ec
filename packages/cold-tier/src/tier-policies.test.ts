import type { VolumePolicy, VolumeRecord } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { tierPoliciesOf } from './tier-policies.ts';

type Class = VolumePolicy['class'];

/** Each volume is a clone of the one before. */
function classesInChain(asked: readonly Class[]): Class[] {
  const volumes = asked.map((one, at) => ({
    number: at + 1,
    policy: { class: one },
    from: { volume: at },
  }));
  return Array.from(
    tierPoliciesOf(volumes as unknown as VolumeRecord[]).values(),
    ({ own }) => own.class,
  );
}

it('gives shared chunks the fastest class of the volumes that show them', () => {
  expect(classesInChain(['hdd', undefined, 'ssd', 'hdd'])).toEqual(['ssd', 'ssd', 'ssd', 'hdd']);
  expect(classesInChain(['hdd', undefined])).toEqual([undefined, undefined]);
  expect(classesInChain(['hdd', 'hdd'])).toEqual(['hdd', 'hdd']);
});

it('archives shared chunks only when all volumes that show them would', () => {
  const periodsInChain = (asked: readonly (number | undefined)[]) => {
    const volumes = asked.map((archiveAfterMs, at) => ({
      number: at + 1,
      policy: { archiveAfterMs },
      from: { volume: at },
    }));
    return Array.from(
      tierPoliciesOf(volumes as unknown as VolumeRecord[]).values(),
      ({ own }) => own.archiveAfterMs,
    );
  };
  expect(periodsInChain([5, 9, 7])).toEqual([9, 9, 7]);
  expect(periodsInChain([undefined, 5, 0, 7])).toEqual([undefined, 0, 0, 7]);
  expect(periodsInChain([5, undefined])).toEqual([0, undefined]);
});

it('lets a clone decide for what it shares with a volume in the trash', () => {
  const volumes = [
    { number: 1, state: 'trashed', policy: { archiveAfterMs: 5, class: 'ssd' } },
    { number: 2, state: 'ready', policy: { archiveAfterMs: 0, class: 'hdd' }, from: { volume: 1 } },
    { number: 3, state: 'trashed', policy: { archiveAfterMs: 5 } },
  ] as unknown as VolumeRecord[];
  const policy = { archiveAfterMs: 0, class: 'hdd' };
  const both = { own: policy, shared: policy };
  expect([...tierPoliciesOf(volumes).values()]).toEqual([both, both]);
});

it('keeps the copies of a volume in the trash for what a clone turns back from parts', () => {
  const volumes = [
    { number: 1, state: 'trashed', policy: { erasure: 1, replicas: 3 } },
    { number: 2, state: 'ready', policy: { erasure: 0, replicas: 1 }, from: { volume: 1 } },
  ] as unknown as VolumeRecord[];
  const [origin, clone] = tierPoliciesOf(volumes).values();
  expect(origin?.own).toMatchObject({ erasure: 0, replicas: 3 });
  expect(clone).toMatchObject({ own: { replicas: 1 }, shared: { replicas: 3 } });
});

it('asks all clones of a deleted volume about the chunks that they share', () => {
  const volumes = [
    { number: 3, policy: { class: 'hdd', archiveAfterMs: 5 }, from: { volume: 2, ancestor: 1 } },
    { number: 4, policy: { class: 'ssd' }, from: { volume: 1, ancestor: 1 } },
  ] as unknown as VolumeRecord[];
  expect([...tierPoliciesOf(volumes).values()][0]).toEqual({
    own: { class: 'hdd', archiveAfterMs: 5 },
    shared: { class: 'ssd', archiveAfterMs: 0 },
  });
});
