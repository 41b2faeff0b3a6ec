/** A mirror's life between two clusters: pairing, a drill, a planned switch, a split-brain, and its end. */
import { readFile, rename, writeFile } from 'node:fs/promises';
import type { VolumeRecord } from '@holdfast/protocol';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { Site } from './sites.ts';

let east: Site;
let west: Site;

beforeAll(async () => {
  [east, west] = await Promise.all([Site.start(), Site.start()]);
  for (const volume of ['db', 'uploads', 'secret']) await east.holdfast('volume', 'create', volume);
  await writeFile(east.path('db', 'rows'), 'one');
});

afterAll(() => Promise.all([east?.cluster.close(), west?.cluster.close()]));

const rows = (site: Site, volume = 'db') => readFile(site.path(volume, 'rows'), 'utf8');
const policy = async (site: Site, volume: string) =>
  (JSON.parse(await site.holdfast('--json', 'volume', 'ls')) as VolumeRecord[]).find(
    ({ name }) => name === volume,
  )?.policy;
const expectReadOnly = (site: Site) =>
  expect(writeFile(site.path('db', 'more'), '')).rejects.toMatchObject({ code: 'EROFS' });

test('a standby follows the chosen volumes, and nobody can write to them there', async () => {
  await expect(east.holdfast('mirror', 'create', 'shop', 'db', 'nothing')).rejects.toThrow(
    "there is no volume 'nothing'",
  );
  await east.pair(west, 'shop', 'db', 'up*', '--interval', '1s');
  await east.untilSynced('shop');
  expect(await rows(west)).toBe('one');
  await writeFile(east.path('db', 'rows'), 'two');
  await east.untilSynced('shop');
  expect(await rows(west)).toBe('two');
  await expectReadOnly(west);
  expect((await west.peer.status()).volumes).toBe(2);
  expect(await west.holdfast('status')).toMatch(
    /^mirror shop: standby here, the standby is \d+ \w+ behind/m,
  );
  expect(await west.holdfast('status', '--verbose')).toMatch(
    /^shop +standby +\w{8} +\d+ \w+ +1s +none +db, up/m,
  );
  expect((await east.snapshots('db')).length).toBeLessThanOrEqual(2);
});

test('a copy takes more than its lowered limits, and cannot be resized', async () => {
  const large = Buffer.alloc(3 * 2 ** 20, 'large');
  for (const name of ['one', 'two', 'three']) await writeFile(east.path('uploads', name), name);
  await east.holdfast('volume', 'set', 'uploads', 'iops=500');
  await east.untilSynced('shop');
  await writeFile(east.path('uploads', 'large'), large, { flush: true });
  await east.holdfast('volume', 'set', 'uploads', 'size=1M', 'inodes=2');
  await east.untilSynced('shop');
  await rename(east.path('uploads', 'one'), east.path('uploads', 'first'));
  await east.untilSynced('shop');
  expect((await readFile(west.path('uploads', 'large'))).equals(large)).toBe(true);
  expect(await policy(west, 'uploads')).toEqual(await policy(east, 'uploads'));
  await expect(west.holdfast('volume', 'set', 'uploads', 'size=1G')).rejects.toThrow(
    "its option 'size' follows the primary",
  );
});

test('a drill writes to clones, while the copies go on', async () => {
  expect(await west.holdfast('mirror', 'drill', 'shop')).toContain('made db-drill, uploads-drill');
  expect(await rows(west, 'db-drill')).toBe('two');
  await writeFile(west.path('db-drill', 'rows'), 'drilled');
  expect(await rows(west)).toBe('two');
  const drill = (site: Site, ...words: string[]) =>
    site.holdfast('mirror', 'drill', 'shop', ...words);
  await expect(drill(east)).rejects.toThrow('not the standby');
  await west.holdfast('volume', 'create', 'uploads-2');
  await expect(drill(west, '--suffix=-2')).rejects.toThrow("a volume 'uploads-2' already");
  expect(await policy(west, 'db-2')).toBeUndefined();
});

test('a demotion hands everything over, and turns the mirror round', async () => {
  await expect(west.holdfast('mirror', 'promote', 'shop')).rejects.toThrow('not been demoted');
  await writeFile(east.path('db', 'rows'), 'three');
  await east.holdfast('volume', 'set', 'uploads', 'iops=none', 'snapshot-schedule=@daily');
  await east.holdfast('mirror', 'demote', 'shop');
  expect(await policy(west, 'uploads')).toEqual(await policy(east, 'uploads'));
  await expect(
    writeFile(west.path('uploads', 'more'), 'over the limit', { flush: true }),
  ).rejects.toMatchObject({ code: 'ENOSPC' });
  await west.holdfast('volume', 'set', 'uploads', 'size=none', 'snapshot-schedule=none');
  expect(await rows(west)).toBe('three');
  await expectReadOnly(east);
  await writeFile(west.path('db', 'rows'), 'four');
  await west.untilSynced('shop');
  expect(await rows(east)).toBe('four');
});

test('when both sides were written, each keeps its version', async () => {
  await east.holdfast('mirror', 'promote', 'shop', '--force');
  const own = { snapshotSchedule: '0 0 * * *' };
  expect(await policy(east, 'uploads')).toMatchObject({
    ...(await policy(west, 'uploads')),
    ...own,
  });
  await writeFile(east.path('db', 'rows'), 'east');
  await writeFile(west.path('db', 'rows'), 'west');
  await until('the split-brain', async () =>
    (await west.peer.status()).reasons.some(({ code }) => code === 'mirror.split-brain'),
  );
  const { kept } = JSON.parse(await west.holdfast('--json', 'mirror', 'resync', 'shop')) as {
    kept: string;
  };
  await west.untilSynced('shop');
  expect(await rows(west)).toBe('east');
  expect(await readFile(west.path('db', '.snapshots', kept, 'rows'), 'utf8')).toBe('west');
  expect(await rows(west, 'db-drill')).toBe('drilled');
});

test('the end of a mirror leaves writable volumes, and cuts the other side off', async () => {
  await east.holdfast('mirror', 'rm', 'shop');
  // A round that was under way may still end, on either side.
  await until('no snapshots', async () => (await east.snapshots('db')).length === 0);
  expect(await east.holdfast('client', 'ls')).not.toContain('mirror-');
  await west.holdfast('mirror', 'rm', 'shop');
  await until('a write', () =>
    writeFile(west.path('db', 'rows'), 'free').then(
      () => true,
      () => false,
    ),
  );
  expect(await west.snapshots('db')).toContainEqual(expect.stringMatching(/^split-brain-/));
});

test('a worker that cannot ask for its mirrors says so, and says when it can again', {
  tags: 'long',
}, async () => {
  const logs = (event: string) =>
    until(event, async () => west.peer.log('backup-worker').includes(event));
  await west.peer.killNode();
  await logs('mirrors.failing');
  west.peer.startNode();
  await logs('mirrors.recovered');
});
