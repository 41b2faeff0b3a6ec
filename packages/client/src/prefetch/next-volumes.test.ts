import type { VolumeRecord } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { NextVolumes } from './next-volumes.ts';

const VOLUMES = Array.from({ length: 500 }, (_, at) => ({ number: at + 1 }) as VolumeRecord);

it('prefetches each later volume once, before a program that goes through the listing comes to it', () => {
  const next = new NextVolumes();
  next.listed(VOLUMES);
  const prefetched: VolumeRecord[] = [];
  for (const [at, volume] of VOLUMES.entries()) {
    expect(prefetched.includes(volume)).toBe(at >= 3);
    prefetched.push(...next.after(volume), ...next.after(volume));
  }
  expect(prefetched).toEqual(VOLUMES.slice(3));
});

it('prefetches nothing for programs that use a few volumes', () => {
  const next = new NextVolumes();
  next.listed(VOLUMES);
  expect([0, 7, 1, 80, 200, 300].flatMap((at) => next.after(VOLUMES[at] as VolumeRecord))).toEqual(
    [],
  );
});
