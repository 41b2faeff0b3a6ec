// @module-tag long
/** A volume's way through other names: its backups stay one history, up to a fire. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRepository } from '@holdfast/backup';
import { DirectoryStore } from '@holdfast/object-store';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadSettings } from '../../packages/volume-jobs/src/rebuild/saved-settings.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { AttachingHost } from './attaching-host.ts';

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-rename-'));
const PLACE = join(scratch, 'repository');
const REPO = ['--repo', 'nightly'];

let cluster: LocalCluster;
let host: AttachingHost;

async function begin(): Promise<void> {
  cluster = await startLocalCluster({ peers: 1, mounts: false });
  host = new AttachingHost(cluster.peer(0));
  await host.start();
}

async function end(): Promise<void> {
  await host?.close();
  await cluster?.close();
}

beforeAll(async () => {
  process.env['HOLDFAST_BACKUP_PASSWORD'] = 'secret';
  await begin();
  await holdfast('backup', 'repo', 'add', 'nightly', '--repo', PLACE, '--init');
});
afterAll(async () => {
  await end();
  rmSync(scratch, { recursive: true });
});

const holdfast = (...words: readonly string[]): Promise<string> => host.peer.holdfast(...words);
const json = async <T>(...words: readonly string[]): Promise<T> =>
  JSON.parse(await holdfast('--json', ...words)) as T;
const backUp = (volume: string) =>
  json<{ id: string; bytesRead: number }>('backup', 'create', volume, ...REPO);
const idsOf = async (volume: string): Promise<string[]> =>
  (await json<{ id: string }[]>('backup', 'ls', '--volume', volume, ...REPO)).map(({ id }) => id);
const textIn = (...names: readonly string[]): string => readFileSync(host.path(...names), 'utf8');

it('two volumes swap their names, and each keeps its files, snapshots and backups', async () => {
  for (const name of ['a', 'b'])
    writeFileSync(join(await cluster.volume(name), 'file'), `was ${name}`);
  const [ofA, ofB] = [await backUp('a'), await backUp('b')];
  await using file = await open(host.path('a', 'file'));
  await holdfast('volume', 'rename', 'a', 'spare');
  await expect(holdfast('volume', 'rename', 'spare', 'b')).rejects.toThrow("there is a volume 'b'");
  await holdfast('volume', 'rename', 'b', 'a');
  await holdfast('volume', 'rename', 'spare', 'b');
  expect([textIn('a', 'file'), textIn('b', 'file')]).toEqual(['was b', 'was a']);
  expect(await file.readFile('utf8')).toBe('was a');

  const next = await backUp('b');
  expect(next.bytesRead).toBe(0);
  expect(await idsOf('b')).toEqual([ofA.id, next.id]);
  const { removed } = await json<{ removed: { id: string }[] }>(
    'backup',
    'forget',
    '--keep-last',
    '1',
    ...REPO,
  );
  expect(removed.map(({ id }) => id)).toEqual([ofA.id]);
  expect(await idsOf('a')).toEqual([ofB.id]);

  writeFileSync(host.path('a', 'file'), 'spoilt');
  const said = await holdfast(
    'backup',
    'restore',
    'latest',
    '--volume',
    'a',
    '--to',
    'a',
    '--overwrite',
    ...REPO,
  );
  expect(textIn('a', 'file')).toBe('was b');
  expect(said).toMatch(/kept as a@before-restore-.*\nthat snapshot expires by /);
});

it('a new volume of the old name has none of its backups, unless it is made from them', async () => {
  writeFileSync(join(await cluster.volume('db'), 'file'), 'was db');
  await backUp('db');
  await holdfast('volume', 'rename', 'db', 'old');
  await cluster.volume('db');
  const restoring = holdfast(
    'backup',
    'restore',
    'latest',
    '--volume',
    'db',
    '--to',
    'db',
    ...REPO,
  );
  await expect(restoring).rejects.toThrow("is 'old' now");
  await holdfast('volume', 'rm', 'db');
  await holdfast('volume', 'create', 'db', '--from-backup', 'nightly:db');
  expect(textIn('db', 'file')).toBe('was db');
});

it('a volume that takes the name of a removed one does not lose its backups to that one', async () => {
  for (const name of ['live', 'gone'])
    writeFileSync(join(await cluster.volume(name), 'file'), name);
  const ids = [(await backUp('live')).id, (await backUp('gone')).id];
  await holdfast('volume', 'rm', 'gone', '--force');
  await holdfast('volume', 'rename', 'live', 'gone');
  await holdfast('backup', 'forget', '--volume', 'gone', '--keep-last', '1', ...REPO);
  expect(await idsOf('gone')).toEqual(ids);
});

it("the snapshot of a volume's last backup goes when that is forgotten", async () => {
  expect(readdirSync(host.path('old', '.snapshots'))).toHaveLength(1);
  await holdfast('backup', 'forget', 'latest', '--volume', 'old', ...REPO);
  expect(readdirSync(host.path('old', '.snapshots'))).toEqual([]);
});

it('a block volume is renamed only while nobody uses it, and comes back from a fire under its new name', async () => {
  await holdfast('backup', 'schedule', 'set', 'disk*', '@yearly');
  await host.docker('Create', { Name: 'disk', Opts: { type: 'block', size: '64M' } });
  writeFileSync(join(await host.docker('Mount', { Name: 'disk', ID: 'test' }), 'file'), 'on ext4');
  await expect(holdfast('volume', 'rename', 'disk', 'fast')).rejects.toThrow('is in use on h1');
  await host.docker('Unmount', { Name: 'disk', ID: 'test' });
  await holdfast('backup', 'schedule', 'run', 'disk');
  host.peer.startBackupWorker();
  await until('its backup', async () =>
    (await host.peer.status()).backups.some(({ job }) => job?.doneAt),
  );
  await host.peer.killBackupWorker();
  expect(await holdfast('volume', 'rename', 'disk', 'fast')).toContain(
    "keeps the backup schedule of 'disk*'",
  );
  // As after an interruption.
  await holdfast('volume', 'rename', 'disk', 'fast');
  host.peer.startBackupWorker();
  const repository = await openRepository({ store: new DirectoryStore(PLACE), password: 'secret' });
  await until('the saved settings', async () =>
    JSON.stringify(await loadSettings(repository, () => {})).includes('"fast"'),
  );

  await end();
  await begin();
  await holdfast('cluster', 'restore', '--repo', PLACE, '--yes');
  expect(readdirSync(host.path()).sort()).toEqual(['a', 'b', 'db', 'fast', 'gone', 'old']);
  expect(textIn('a', 'file')).toBe('was b');
  await holdfast('volume', 'rename', 'fast', 'faster');
  expect(await idsOf('faster')).toHaveLength(1);
  const folder = await host.docker('Mount', { Name: 'faster', ID: 'test' });
  const text = readFileSync(join(folder, 'file'), 'utf8');
  await host.docker('Unmount', { Name: 'faster', ID: 'test' });
  expect(text).toBe('on ext4');
});
