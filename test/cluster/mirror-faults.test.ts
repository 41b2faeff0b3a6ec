// @module-tag long
/** Mirrors through outages: of the primary in the middle of a round, of the standby, and of the worker that has the mirror. */

import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { AlternatingWriter, isOfOneInstant } from './alternating-writer.ts';
import { AttachingHost } from './attaching-host.ts';
import { Site } from './sites.ts';

const MIB = 2 ** 20;
/** So many that applying them takes seconds. */
const FILES = 3_000;

let east: Site;
let west: Site;

beforeAll(async () => {
  [east, west] = await Promise.all([Site.start(), Site.start(2)]);
  for (const volume of ['a', 'b']) await east.holdfast('volume', 'create', volume);
  await east.pair(west, 'pair', 'a', 'b', '--interval', '1s');
  await west.untilSynced('pair');
});

afterAll(() => Promise.all([east?.cluster.close(), west?.cluster.close()]));

const rounds = async (site: Site, volume: string): Promise<string[]> =>
  (await site.snapshots(volume)).filter((name) => name.startsWith('holdfast-mirror-'));

async function expectFollowed(text: string): Promise<void> {
  await writeFile(east.path('a', 'text'), text);
  await west.untilSynced('pair');
  expect(await readFile(west.path('a', 'text'), 'utf8')).toBe(text);
}

test('bad input changes nothing', async () => {
  const made = async (...words: string[]) =>
    (JSON.parse(await east.holdfast('--json', ...words)) as { token: string }).token;
  const join = (site: Site, token: string) =>
    site.holdfast('mirror', 'join', token, '--peer', `127.0.0.1:${east.peer.port}`);
  await expect(east.holdfast('mirror', 'create', 'pair', 'a')).rejects.toThrow('--replace');
  await expect(east.holdfast('mirror', 'create', 'two', 'a')).rejects.toThrow("in mirror 'pair'");
  await expect(east.holdfast('mirror', 'create', 'a/b', 'a')).rejects.toThrow("a mirror's name");
  await expect(east.holdfast('mirror', 'set', 'pair', '--interval', '5')).rejects.toThrow('1s to');
  await expect(east.holdfast('mirror', 'resync', 'pair')).rejects.toThrow('no split-brain');
  await expect(west.holdfast('volume', 'rm', 'a', '--force')).rejects.toThrow("standby's copy");
  await expect(west.holdfast('mirror', 'demote', 'pair')).rejects.toThrow('not the primary');
  await expect(join(west, 'nonsense')).rejects.toThrow('the token is malformed');
  const ofClient = await made('token', 'create', '--role', 'client');
  await expect(join(west, ofClient)).rejects.toThrow('not that of a mirror');
  for (const site of [east, west]) await site.holdfast('volume', 'create', 'both');
  const token = await made('mirror', 'create', 'other', 'both');
  await expect(join(east, token)).rejects.toThrow('the token is of this cluster');
  await expect(join(west, token)).rejects.toThrow("has a volume 'both' of its own");
  await expect(east.holdfast('mirror', 'demote', 'other')).rejects.toThrow('no standby has');
  await writeFile(west.path('both', 'still'), 'writable');
  await east.holdfast('mirror', 'rm', 'other');
  expect((await west.peer.status()).mirrors?.map(({ name }) => name)).toEqual(['pair']);
});

test('nobody takes the common snapshot away, or rolls a copy back', async () => {
  await east.holdfast('volume', 'create', 'calm');
  await east.pair(west, 'calm', 'calm', '--interval', '1h');
  await until('the first round', async () => (await east.mirror('calm'))?.lagMs !== undefined);
  const round = `calm@${(await east.mirror('calm'))?.snapshot}`;
  for (const site of [east, west])
    await expect(site.holdfast('snapshot', 'rm', round)).rejects.toThrow("mirror 'calm' needs");
  await expect(west.holdfast('snapshot', 'rollback', round)).rejects.toThrow('read-only copy');
  for (const site of [east, west]) await site.holdfast('mirror', 'rm', 'calm');
});

test('each host of the standby can go on alone, and no rounds pile up meanwhile', async () => {
  for (const peer of west.cluster.peers) {
    await Promise.all(west.cluster.peers.map((one) => one.killBackupWorker()));
    await writeFile(east.path('b', 'meanwhile'), peer.name);
    peer.startBackupWorker();
    await expectFollowed(peer.name);
    expect((await rounds(east, 'a')).length).toBeLessThanOrEqual(2);
  }
  await until(
    'the metric',
    async () => (await east.peer.metric('holdfast_mirror_lag_seconds')) > 0,
  );
});

test('a promotion takes back a change that a killed worker has applied in part', async () => {
  await east.holdfast('mirror', 'set', 'pair', '--interval', '1h');
  await mkdir(east.path('b', 'many'));
  const names = Array.from({ length: FILES }, (_, index) => String(index));
  for (const name of names) await writeFile(east.path('b', 'many', name), name);
  const arrived = async () => (await readdir(west.path('b', 'many')).catch(() => [])).length;
  const before = await arrived();
  await east.holdfast('mirror', 'set', 'pair', '--interval', '1s');
  await until('the change to be applied', async () => (await arrived()) > before + FILES / 100);
  await Promise.all(west.cluster.peers.map((peer) => peer.killBackupWorker()));
  const { snapshot = '' } = (await west.mirror('pair')) ?? {};
  const promotion = west.holdfast('mirror', 'promote', 'pair', '--force');
  await until('the promotion', async () => (await west.mirror('pair'))?.role === 'promoting');
  west.peer.startBackupWorker();
  await promotion;
  const tree = async (...path: string[]) =>
    (await readdir(west.path('b', ...path), { recursive: true })).sort();
  expect(await tree()).toEqual(await tree('.snapshots', snapshot));
  expect(await west.snapshots('b')).toEqual([snapshot]);

  await until('the primary to answer', async () => !(await west.mirror('pair'))?.isAlone);
  await west.holdfast('mirror', 'resync', 'pair');
  await west.untilSynced('pair');
  expect(await arrived()).toBe(FILES);
  await rm(east.path('b', 'many'), { recursive: true });
  for (const volume of ['a', 'b'])
    for (const name of await west.snapshots(volume))
      if (name.startsWith('split-')) await west.holdfast('snapshot', 'rm', `${volume}@${name}`);
});

test('a mirror that is paired anew takes another volume, and follows its size', async () => {
  await east.holdfast('volume', 'create', 'c', '--size', '1M');
  await east.pair(west, 'pair', 'a', 'b', 'c', '--replace');
  await expectFollowed('three volumes');
  await east.holdfast('volume', 'set', 'c', 'size=8M');
  await until('the new size', () =>
    writeFile(east.path('c', 'large'), randomBytes(2 * MIB)).then(
      () => true,
      () => false,
    ),
  );
  await west.untilSynced('pair');
  expect((await stat(west.path('c', 'large'))).size).toBe(2 * MIB);
  await east.pair(west, 'pair', 'a', 'b', '--replace');
  await writeFile(west.path('c', 'free'), '');
});

test('a group shows one instant when the primary has died in the middle of a round', async () => {
  const files = (site: Site) => ['a', 'b'].map((volume) => site.path(volume, 'count'));
  await east.holdfast('mirror', 'set', 'pair', '--limit', '64K');
  await until('the limit', async () => (await west.mirror('pair'))?.bytesPerSecond === 65_536);
  {
    await using writer = new AlternatingWriter(files(east));
    await writer.goesOn();
    await west.untilSynced('pair');
    // At this limit it takes minutes, while the volume before it arrives at once.
    await writeFile(east.path('b', 'large'), randomBytes(16 * MIB));
    await writer.goesOn();
  }
  const sizes = () => Promise.all(files(west).map(async (path) => (await stat(path)).size));
  await until("'a' to be a round ahead of 'b', which is large", async () => {
    const ahead = (await rounds(west, 'a')).at(-1) ?? '';
    const large = await stat(east.path('b', '.snapshots', ahead, 'large')).catch(() => undefined);
    return (large?.size ?? 0) >= 4 * MIB;
  });
  expect(await sizes()).not.toSatisfy(isOfOneInstant);
  await east.kill();
  await west.holdfast('mirror', 'promote', 'pair', '--force');
  expect(await sizes()).toSatisfy(isOfOneInstant);
  expect(await west.snapshots('a')).toEqual(await west.snapshots('b'));

  await east.revive();
  await west.holdfast('mirror', 'set', 'pair', '--limit', 'none');
  await writeFile(west.path('a', 'text'), 'promoted');
  await until('the split-brain', async () => (await east.mirror('pair'))?.isSplitBrain === true);
  await east.holdfast('mirror', 'resync', 'pair');
  await west.untilSynced('pair');
  await west.holdfast('mirror', 'demote', 'pair');
  expect(await readFile(east.path('a', 'text'), 'utf8')).toBe('promoted');
  expect((await east.snapshots('b')).filter((name) => !name.startsWith('holdfast-'))).toEqual([
    expect.stringMatching(/^split-brain-/),
  ]);
});

test('a copy goes on following after any number of rollbacks', async () => {
  await east.holdfast('volume', 'create', 'deep');
  await writeFile(east.path('deep', 'text'), 'first');
  await east.pair(west, 'deep', 'deep', '--interval', '1s');
  await west.untilSynced('deep');
  await west.holdfast('mirror', 'promote', 'deep', '--force');
  for (let depth = 0; depth < 12; depth++) {
    await west.holdfast('snapshot', 'create', `deep@${depth}`);
    await west.holdfast('snapshot', 'rollback', `deep@${depth}`);
  }
  await until('the split-brain', async () => (await east.mirror('deep'))?.isSplitBrain === true);
  await east.holdfast('mirror', 'resync', 'deep');
  await west.untilSynced('deep');
  await west.holdfast('mirror', 'demote', 'deep');
  await until('the switch', async () => (await east.mirror('deep'))?.role === 'primary');
  await writeFile(east.path('deep', 'text'), 'second');
  await west.untilSynced('deep');
  expect(await readFile(west.path('deep', 'text'), 'utf8')).toBe('second');
  for (const site of [east, west]) await site.holdfast('mirror', 'rm', 'deep');
});

test('it goes on after the primary was killed during a first copy', async () => {
  await east.holdfast('volume', 'create', 'first');
  const bytes = randomBytes(8 * MIB);
  await writeFile(east.path('first', 'large'), bytes);
  await east.pair(west, 'slow', 'first', '--limit', '64K');
  await until('the copy to begin', async () =>
    (await west.snapshots('first').catch(() => [])).some((one) => one.includes('receive')),
  );
  await expect(west.holdfast('mirror', 'promote', 'slow', '--force')).rejects.toThrow('not whole');
  await east.kill();
  await east.revive();
  await east.holdfast('mirror', 'set', 'slow', '--limit', 'none', '--interval', '1s');
  await west.untilSynced('slow');
  expect((await readFile(west.path('first', 'large'))).equals(bytes)).toBe(true);
});

test('a block volume in use is copied, and attached only after a promotion', {
  tags: 'kernel',
}, async () => {
  await Promise.all([east.peer.stopMount(), west.peer.stopMount()]);
  await using hosts = new AsyncDisposableStack();
  const [here, there] = [east, west].map((site) =>
    hosts.adopt(new AttachingHost(site.peer), (host) => host.close()),
  ) as [AttachingHost, AttachingHost];
  await Promise.all([here.start(), there.start()]);
  await east.holdfast('volume', 'create', 'image', '--type', 'block', '--size', '64M');
  const use = { Name: 'image', ID: 'test' };
  const folder = await here.docker('Mount', use);
  await east.pair(west, 'block', 'image', '--interval', '1s');
  await west.untilSynced('block');
  await writeFile(join(folder, 'text'), 'in ext4');
  await expect(there.docker('Mount', use)).rejects.toThrow('read-only copy');
  await east.untilSynced('block');
  await expect(east.holdfast('mirror', 'demote', 'block')).rejects.toThrow('is in use on');
  await here.docker('Unmount', use);
  await east.holdfast('mirror', 'demote', 'block');
  expect(await readFile(join(await there.docker('Mount', use), 'text'), 'utf8')).toBe('in ext4');
  await there.docker('Unmount', use);
});
