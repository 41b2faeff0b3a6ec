// @module-tag long
/** The schedules of a standby take the copies of an application between two rounds. */
import { stat } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { AlternatingWriter, isOfOneInstant } from './alternating-writer.ts';
import { Site } from './sites.ts';

let east: Site;
let west: Site;

beforeAll(async () => {
  [east, west] = await Promise.all([Site.start(), Site.start()]);
  for (const volume of ['a', 'b']) await east.holdfast('volume', 'create', volume);
  await east.pair(west, 'pair', 'a', 'b', '--interval', '1s');
});

afterAll(() => Promise.all([east?.cluster.close(), west?.cluster.close()]));

test("the standby's own snapshots and backups show one instant, while one round follows another", async () => {
  const counts = (...names: string[]) => names.map((name) => stat(west.path(name, 'count')));
  const sizes = async (...names: string[]) =>
    (await Promise.all(counts(...names))).map(({ size }) => size);
  const scheduled = async (volume: string) =>
    (await west.snapshots(volume)).find((name) => name.startsWith('auto-'));
  process.env['HOLDFAST_BACKUP_PASSWORD'] = 'secret';
  await west.holdfast(
    'backup',
    'repo',
    'add',
    'own',
    '--repo',
    `${west.cluster.root}/own`,
    '--init',
  );
  for (const volume of ['a', 'b']) await east.holdfast('volume', 'set', volume, 'group=shop');
  {
    await using writer = new AlternatingWriter(['a', 'b'].map((one) => east.path(one, 'count')));
    await writer.goesOn();
    await west.untilSynced('pair');
    await west.holdfast('snapshot', 'schedule', 'set', '*', '* * * * *', '--keep', 'last=9');
    await west.holdfast('backup', 'schedule', 'set', '*', '@yearly', '--repo', 'own');
    const backups = (volume: string) =>
      west.holdfast('--json', 'backup', 'ls', '--repo', 'own', '--volume', volume);
    for (const volume of ['a', 'b'])
      await until('a backup', async () => (JSON.parse(await backups(volume)) as []).length > 0);
    await until('a snapshot', async () => (await scheduled('b')) !== undefined, 180_000);
  }
  const snapshot = `.snapshots/${await scheduled('b')}`;
  expect(await sizes(`a/${snapshot}`, `b/${snapshot}`)).toSatisfy(isOfOneInstant);
  await west.holdfast(
    'backup',
    'restore',
    'latest',
    '--repo',
    'own',
    '--group',
    'shop',
    '--to',
    'own-*',
  );
  expect(await sizes('own-a', 'own-b')).toSatisfy(isOfOneInstant);
  expect((await west.peer.status()).reasons.map(({ code }) => code)).not.toContain('group.apart');
});
