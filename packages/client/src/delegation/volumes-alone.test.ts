import type { VolumeNumber, VolumeRecord } from '@holdfast/protocol';
import { HoldfastError } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { VolumesAlone } from './volumes-alone.ts';

const volume = (number: number, access?: 'single'): VolumeRecord =>
  ({ number, policy: { ...(access && { access }) } }) as unknown as VolumeRecord;
const DB = volume(3, 'single');
const NUMBER = 3 as VolumeNumber;

it('A volume that this session changes alone is asked for once, until it is lost or long after a refusal', async () => {
  const world = { nowMs: 1_000, asked: 0, refreshed: 0, answer: async () => true };
  const alone = new VolumesAlone({
    ask: () => {
      world.asked += 1;
      return world.answer();
    },
    refresh: async () => {
      world.refreshed += 1;
    },
    nowMs: () => world.nowMs,
  });
  expect([await alone.has(volume(2)), await alone.has(volume(2))]).toEqual([false, false]);
  expect(world.refreshed).toBe(1);
  expect(await Promise.all([alone.has(DB), alone.has(DB)])).toEqual([true, true]);
  expect(world.asked).toBe(1);

  const answer = Promise.withResolvers<boolean>();
  world.answer = () => answer.promise;
  alone.lost(NUMBER);
  const opening = alone.has(DB);
  alone.lost(NUMBER);
  answer.resolve(true);
  expect(await opening).toBe(false);

  world.answer = () => Promise.reject(new HoldfastError('NO_QUORUM'));
  expect([await alone.has(DB), await alone.has(DB)]).toEqual([false, false]);
  expect(world.asked).toBe(3);
  world.answer = async () => true;
  world.nowMs += 60_000;
  expect([await alone.has(DB), await alone.has(DB)]).toEqual([false, true]);

  alone.lost(NUMBER);
  alone.reopened(NUMBER);
  expect(await alone.has(DB)).toBe(true);
  expect(world.asked).toBe(4);
});
