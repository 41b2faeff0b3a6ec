import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterMap } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { MapCache, readMap, saveMap } from './map-cache.ts';

const MAP = {
  epoch: 12,
  peers: [],
  shards: [],
  partitions: [],
  revoked: [],
} as unknown as ClusterMap;

it('does not hold on to a map whose epoch has rotted on the disk', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-map-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'map.json');
  const open = (): Promise<MapCache> => MapCache.open(directory, () => {});
  await saveMap(directory, MAP);
  expect((await open()).current).toEqual(MAP);
  writeFileSync(path, readFileSync(path, 'utf8').replace('12', '92'));
  const cache = await open();
  expect(cache.current).toBeUndefined();
  const next = { ...MAP, epoch: 13 } as ClusterMap;
  cache.offer(next);
  await cache.close();
  expect((await open()).current).toEqual(next);
});

it('writes the map again after a failure, though no newer one comes', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-map-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const failure = Promise.withResolvers<unknown>();
  const cache = await MapCache.open(directory, failure.resolve);
  const obstacle = join(directory, 'map.json');
  mkdirSync(obstacle);
  cache.offer(MAP);
  await failure.promise;
  rmSync(obstacle, { recursive: true });
  vi.runOnlyPendingTimers();
  await cache.close();
  expect(await readMap(directory)).toEqual(MAP);
});
