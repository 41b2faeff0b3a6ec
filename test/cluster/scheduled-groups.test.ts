/** Schedules take the volumes of an application at one instant, while it syncs a file and then commits its row. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { ClusterClient } from '@holdfast/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { AttachingHost } from './attaching-host.ts';

const LONG = { tags: 'long' };
/** `shop_db` is a block volume. */
const SHOP = ['shop_db', 'shop_uploads'];
const DB_USE = { Name: 'shop_db', ID: 'test' };

let cluster: LocalCluster;
let host: AttachingHost;
let client: ClusterClient;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1, mounts: false });
  host = new AttachingHost(cluster.peer(0));
  await host.start();
  host.peer.startBackupWorker();
  client = await connectToCluster(host.peer.dataDirectory);
  process.env['HOLDFAST_BACKUP_PASSWORD'] = 'secret';
  await holdfast(
    'backup',
    'repo',
    'add',
    'nightly',
    '--repo',
    join(cluster.root, 'nightly'),
    '--init',
  );
  process.env['HOLDFAST_BACKUP_REPO'] = 'nightly';
  await holdfast(
    'backup',
    'schedule',
    'set',
    'shop_*',
    '@yearly',
    '--keep-last',
    '2',
    '--repo',
    'nightly',
  );
  await client.volumes.create('shop_db', { type: 'block', quotaBytes: 2 ** 26 });
  for (const name of ['shop_uploads', 'shop_eu_db']) await client.volumes.create(name, {});
  for (const name of SHOP)
    await client.call('registry.projects-note', { name, projects: ['shop'] });
  await client.call('registry.projects-note', { name: 'shop_eu_db', projects: ['shop_eu'] });
});
afterAll(async () => {
  await client?.close();
  await host?.close();
  await cluster?.close();
});

const holdfast = (...args: readonly string[]): Promise<string> => host.peer.holdfast(...args);

/** The application, until the result is disposed of. */
async function shopAtWork(): Promise<AsyncDisposable> {
  const folders = [await host.docker('Mount', DB_USE), host.path('shop_uploads')];
  const program = join(import.meta.dirname, 'uploader.main.ts');
  const child = spawn(process.execPath, [program, ...folders], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data');
  return {
    async [Symbol.asyncDispose]() {
      expect(child.exitCode).toBeNull();
      child.kill('SIGKILL');
      await once(child, 'exit');
      await host.docker('Unmount', DB_USE);
    },
  };
}

/** Checks that each row of a database has its file, and that at most one file has no row yet. */
async function expectOneInstant(db: string, uploads: string): Promise<void> {
  const use = { Name: db, ID: 'check' };
  const folder = await host.docker('Mount', use);
  await using ending = new AsyncDisposableStack();
  ending.defer(async () => {
    await host.docker('Unmount', use);
  });
  using database = new DatabaseSync(join(folder, 'shop.db'));
  const rows = database
    .prepare('select id from uploads')
    .all()
    .map(({ id }) => String(id));
  const files = new Set(await fs.readdir(host.path(uploads)));
  expect(rows.length).toBeGreaterThan(0);
  expect(rows.filter((row) => !files.has(row))).toEqual([]);
  expect(files.size - rows.length).toBeLessThanOrEqual(1);
}

async function backupsOf(volume: string): Promise<{ id: string; time: string }[]> {
  return JSON.parse(await holdfast('--json', 'backup', 'ls', '--volume', volume)) as never;
}

const timesOf = async (volume: string): Promise<string[]> =>
  (await backupsOf(volume)).map(({ time }) => time);

async function runSchedule(volume: string): Promise<void> {
  const runs = async () => (await client.volumes.get(volume))?.backupRuns;
  await until('no run is under way', async () => (await runs())?.claim === undefined);
  await holdfast('backup', 'schedule', 'run', volume);
  const { askedAt = '' } = (await runs()) ?? {};
  await until('the run is done', async () => ((await runs())?.due ?? '') >= askedAt);
}

async function apartReasons(): Promise<string[]> {
  const { reasons } = await host.peer.status();
  return reasons.filter(({ code }) => code === 'group.apart').map(({ message }) => message);
}

it('backs a new application up soon after it has data, so that each row has its file', async () => {
  {
    await using _shop = await shopAtWork();
    const hasData = async (name: string): Promise<boolean> =>
      ((await client.volumes.get(name))?.lastBackup?.files ?? 0) > 1;
    await expect.poll(() => Promise.all(SHOP.map(hasData))).toEqual([true, true]);
    await runSchedule('shop_uploads');
  }
  expect(await timesOf('shop_db')).toEqual(await timesOf('shop_uploads'));
  expect(await backupsOf('shop_eu_db')).toEqual([]);
  await holdfast('backup', 'create', 'shop_db');
  await holdfast('backup', 'restore', 'latest', '--project', 'shop', '--to', 'copy-*');
  await expectOneInstant('copy-shop_db', 'copy-shop_uploads');
  expect((await client.volumes.get('copy-shop_db'))?.projects).toBeUndefined();
});

it('keeps and drops the backups of a group as one', async () => {
  for (const volume of ['shop_db', 'shop_db', 'shop_uploads']) await runSchedule(volume);
  const [db, uploads] = [await backupsOf('shop_db'), await timesOf('shop_uploads')];
  // The last two that each volume has asked for, and the one that was made by hand.
  expect([db.length, uploads.length]).toEqual([5, 4]);
  expect(db.map(({ time }) => time)).toEqual(expect.arrayContaining(uploads));
  await expect(holdfast('backup', 'forget', db.at(-1)?.id ?? '')).rejects.toThrow(/break a group/);
  await holdfast('backup', 'forget', '--keep-last', '1', '--volume', 'shop_db');
  expect(await timesOf('shop_db')).toEqual(uploads);
  await holdfast('backup', 'forget', '--keep-last', '1', '--volume', 'shop_db,shop_uploads');
  for (const volume of SHOP) expect(await timesOf(volume)).toEqual(uploads.slice(-1));
});

it("gives a restored volume its project again, but overwrites no other group's volume of its name", async () => {
  const restore = ['backup', 'restore', 'latest', '--group', 'shop', '--overwrite', '--delete'];
  await client.volumes.remove('shop_uploads', { force: true });
  await holdfast('volume', 'create', 'shop_uploads', '--group', 'blog');
  await expect(holdfast(...restore)).rejects.toThrow(/shop_uploads, but the group no longer/);
  await client.volumes.remove('shop_uploads', { force: true });
  await holdfast(...restore);
  expect((await client.volumes.get('shop_uploads'))?.projects).toEqual(['shop']);
});

it('backs a volume up by itself when the instant cannot be held, and says so', LONG, async () => {
  await client.volumes.attach('shop_db', 'gone');
  const before = await timesOf('shop_uploads');
  await runSchedule('shop_uploads');
  expect(before).not.toContain((await timesOf('shop_uploads')).at(-1));
  expect(await apartReasons()).toEqual([
    expect.stringMatching(/backups of group 'shop' do not show one instant: gone has not frozen/),
  ]);
  await holdfast('volume', 'release', 'shop_db', '--from', 'gone', '--force');
  await runSchedule('shop_uploads');
  expect(await apartReasons()).toEqual([]);
});

it(
  'takes scheduled snapshots at one instant, and keeps what any rule of the group wants',
  LONG,
  async () => {
    const scheduled = async (volume: string): Promise<string[]> =>
      (await client.snapshots.list(volume)).flatMap(({ name }) =>
        name.startsWith('auto-') ? name : [],
      );
    {
      await using _shop = await shopAtWork();
      await holdfast('snapshot', 'schedule', 'set', 'shop_*', '* * * * *', '--keep', 'last=1');
      await holdfast('volume', 'set', 'shop_db', 'snapshot-keep=last=2');
      await expect.poll(async () => (await scheduled('shop_db')).length).toBe(2);
      const last = (await scheduled('shop_db')).at(-1);
      const made = async (volume: string) => (await client.volumes.get(volume))?.snapshotRuns?.made;
      await expect.poll(() => Promise.all(SHOP.map(made))).toEqual([last, last]);
      for (const volume of SHOP) await holdfast('snapshot', 'schedule', 'rm', volume);
    }
    const [first = ''] = await scheduled('shop_db');
    expect(await scheduled('shop_uploads')).toEqual(await scheduled('shop_db'));
    await fs.writeFile(host.path('shop_eu_db', 'orders'), 'today');
    await holdfast('snapshot', 'rollback', `@${first}`, '--project', 'shop', '--engine', '');
    await expectOneInstant('shop_db', 'shop_uploads');
    expect(await fs.readFile(host.path('shop_eu_db', 'orders'), 'utf8')).toBe('today');
  },
);
