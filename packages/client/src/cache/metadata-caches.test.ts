import type { Attributes, InodeNumber, VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { MetadataCaches } from './metadata-caches.ts';

async function fill(caches: MetadataCaches, volume: number, files: number): Promise<void> {
  const cache = caches.of(volume as VolumeNumber);
  for (let ino = 1 as InodeNumber; ino <= files; ino++) {
    const ask = async (): Promise<Attributes> => ({ ino }) as Attributes;
    await cache.lookAt(ino, ask, () => true);
  }
}

it('keeps a little of each of many volumes', async () => {
  const caches = new MetadataCaches();
  for (let volume = 1; volume <= 500; volume++) await fill(caches, volume, 2);
  expect(caches.of(1 as VolumeNumber).size).toBe(2);
});

it('forgets the longest unused volume when all have too much', async () => {
  const caches = new MetadataCaches();
  const sizeOf = (volume: number): number => caches.of(volume as VolumeNumber).size;
  await fill(caches, 1, 90_000);
  await fill(caches, 2, 90_000);
  sizeOf(1);
  await fill(caches, 3, 90_000);
  expect([4, 3, 2, 1].map(sizeOf)).toEqual([0, 90_000, 0, 90_000]);
});
