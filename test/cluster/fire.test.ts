/** An operator's way through a fire: one schedule for all volumes, a new cluster, a stack that starts too early, and the rebuild. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRepository } from '@holdfast/backup';
import { DirectoryStore } from '@holdfast/object-store';
import { afterAll, expect, test } from 'vitest';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-fire-'));
const password = join(scratch, 'password');
writeFileSync(password, 'secret', { mode: 0o600 });
const REPOSITORY = join(scratch, 'repository');
const SECOND = join(scratch, 'second');
const ADD_REPOSITORY = ['backup', 'repo', 'add', 'nightly', '--repo', REPOSITORY];

const ROWS = 'with recursive n(i) as (values (1) union all select i + 1 from n limit 50000)';

const receiver = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
await once(receiver, 'listening');
const WEBHOOK = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;

let cluster: LocalCluster | undefined;
let rebuilt: Awaited<ReturnType<typeof begin>>;

afterAll(async () => {
  await cluster?.close();
  receiver.close();
  rmSync(scratch, { recursive: true });
});

function sqlite(path: string, statement: string): string {
  return execFileSync('sqlite3', [path, statement], { encoding: 'utf8' }).trim();
}

/** Destroys the cluster, if there is one, and begins another. */
async function begin() {
  await cluster?.close();
  cluster = await startLocalCluster({ peers: 1 });
  const peer = cluster.peer(0);
  peer.startBackupWorker();
  const holdfast = (...words: string[]) => peer.holdfast(...words);
  const missing = async () =>
    (await peer.status()).reminders.find(({ code }) => code === 'backup.missing')?.volumes ?? [];
  const untilBackedUp = () => until('all backups', async () => (await missing()).length === 0);
  return { holdfast, missing, untilBackedUp, peer, mount: peer.mountPath };
}

test('one command backs up all volumes, present and future, but those that say no', async () => {
  const { holdfast, missing, untilBackedUp, peer, mount } = await begin();
  await holdfast('volume', 'create', 'db');
  await holdfast('volume', 'create', 'cache', '--backup-schedule', 'none');
  writeFileSync(join(mount, 'db', 'rows'), 'all of them');
  expect(await missing()).toEqual([]);
  await holdfast(...ADD_REPOSITORY, '--password-file', password, '--init');
  expect(await holdfast('status')).toContain("volume 'db' has no recent backup");

  const said = await holdfast('backup', 'schedule', 'set', '*', '@yearly', '--keep-daily', '7');
  expect(said).toMatch(/into 'nightly', keeps daily=7; this holds for 1 volume now/);
  await untilBackedUp();
  await holdfast('snapshot', 'schedule', 'set', '*', '@yearly');
  await holdfast('volume', 'create', 'later');
  expect(await missing()).toEqual(['later']);
  const listed = await holdfast('volume', 'ls');
  for (const row of [/^db .* ago$/m, /^cache .* off$/m, /^later .* none$/m])
    expect(listed).toMatch(row);
  expect(await holdfast('snapshot', 'schedule', 'show', 'later')).toContain("default of '*'");
  expect(await holdfast('backup', 'schedule', 'ls')).toMatch(
    /^\* \(2\) +0 0 1 1 \* +daily=7 +nightly\ncache \(opted out\) +none/m,
  );

  // What the fire is to destroy.
  await holdfast('volume', 'create', 'fast', '--type', 'block', '--size', '64M', '--iops', '500');
  await holdfast('backup', 'repo', 'schedule', 'nightly', '--verify', '@yearly');
  await holdfast('webhook', 'set', `${WEBHOOK}/hidden`);
  sqlite(
    join(mount, 'later', 'shop.db'),
    `create table orders as ${ROWS} select i, randomblob(200) from n`,
  );
  await holdfast(
    'backup',
    'repo',
    'add',
    'second',
    '--repo',
    SECOND,
    '--password-file',
    password,
    '--init',
  );
  const runFirst = async (...names: string[]) => {
    for (const name of names) await holdfast('backup', 'schedule', 'run', name);
    await until('the runs to end', async () => {
      const { backups } = await peer.status();
      return backups.every(({ job }) => job?.doneAt !== undefined);
    });
  };
  await runFirst('later', 'fast');
  // Only the second repository gets settings with the next volume, and none know of the last.
  await holdfast('backup', 'schedule', 'set', 'apart*', '@yearly', '--repo', 'second');
  await holdfast('volume', 'create', 'apart', '--iops', '700');
  await runFirst('apart');
  await holdfast('volume', 'create', 'manual', '--type', 'block', '--size', '64M');
  await holdfast('backup', 'create', 'manual', '--repo', 'nightly');
  // No settings know these options. The volume holds more than they allow, and has a newer backup than its group.
  writeFileSync(join(mount, 'apart', 'file'), 'of the group');
  await holdfast('volume', 'set', 'later', 'size=1M', 'inodes=1');
  await holdfast('backup', 'create', 'later,apart', '--repo', 'nightly');
  writeFileSync(join(mount, 'apart', 'file'), 'single');
  await holdfast('backup', 'create', 'apart', '--repo', 'second');

  const lastOfManual = async () =>
    /"lastBackup": ?\{\s*"id": ?"(\w+)"/.exec(
      await holdfast('--json', 'volume', 'inspect', 'manual'),
    )?.[1];
  const kept = await lastOfManual();
  await holdfast('backup', 'create', 'manual', '--repo', 'nightly');
  await holdfast('backup', 'forget', 'latest', '--volume', 'manual', '--repo', 'nightly');
  expect([kept?.length, await lastOfManual()]).toEqual([64, kept]);
});

test("'latest' does not take the empty volume of a new cluster for the lost one", async () => {
  rebuilt = await begin();
  const { holdfast, untilBackedUp, mount } = rebuilt;
  await holdfast(...ADD_REPOSITORY, '--password-file', password);
  await holdfast('volume', 'create', 'db');
  await holdfast('backup', 'schedule', 'set', '*', '@yearly');
  await untilBackedUp();
  const restore = (name: string, backup: string) =>
    holdfast('volume', 'create', name, '--from-backup', backup);
  const refusal = await restore('rescued', 'nightly:db').catch(String);
  const [, lost = ''] =
    /newest are (\w{8}) \(holdfast-.* and \w{8} \(this cluster/.exec(refusal) ?? [];
  expect([refusal, lost.length]).toEqual([expect.stringContaining('give the id'), 8]);

  const over = ['--repo', 'nightly', '--to', 'db', '--overwrite', '--delete'];
  await holdfast('backup', 'restore', lost, ...over);
  await holdfast('backup', 'create', 'db', '--repo', 'nightly');
  await restore('copy', 'nightly:db');
  expect(readFileSync(join(mount, 'copy', 'rows'), 'utf8')).toBe('all of them');
});

test('one command brings the rest back, also when it is killed on the way', async () => {
  const { holdfast, peer, mount } = rebuilt;
  const restore = ['cluster', 'restore', '--repo', REPOSITORY, '--password-file', password];
  const names = async () => (await holdfast('--json', 'volume', 'ls')).match(/"name": ?"\w+"/g);
  await holdfast('volume', 'create', 'fast');
  const before = await names();
  const plan = await holdfast(...restore);
  for (const row of [
    /^db .* it is back$/m,
    /^cache .* NO BACKUP/m,
    /^later .* restore it$/m,
    /^apart +file +nightly .* restore it$/m,
    /^'apart' has a newer backup of .* is skipped/m,
    /^manual .* restore it$/m,
    /^the webhook at .* needs its URL/m,
    /^fast +block .* another volume/m,
  ])
    expect(plan).toMatch(row);
  expect([plan.includes('hidden'), await names()]).toEqual([false, before]);
  await holdfast('webhook', 'set', `${WEBHOOK}/hidden`);

  const first = spawn(LAUNCHER, ['--data', peer.dataDirectory, ...restore, '--yes']);
  for await (const text of first.stderr) if (String(text).includes('restoring later')) break;
  first.kill('SIGKILL');
  await expect(holdfast(...restore, '--yes')).rejects.toThrow(/not everything is back.*'fast'/);
  await holdfast('volume', 'rm', '--force', 'fast');
  renameSync(SECOND, `${SECOND}.moved`);
  await holdfast('volume', 'rm', '--force', 'apart');
  // The lost cluster has died during a prune.
  const repository = await openRepository({
    store: new DirectoryStore(REPOSITORY),
    password: 'secret',
  });
  const lock = { time: new Date().toISOString(), exclusive: true, hostname: 'lost', pid: 1 };
  const deadLock = await repository.save('locks', lock);
  const fromSecond = restore.with(3, `${SECOND}.moved`);
  expect(await holdfast(...fromSecond, '--yes')).toMatch(
    /^the rebuild has ended, with 5 volumes restored; without a backup: cache\n.*accept cache/m,
  );
  await repository.store.delete(`locks/${deadLock}`);
  expect(readFileSync(join(mount, 'apart', 'file'), 'utf8')).toBe('of the group');
  expect(JSON.parse(await holdfast('--json', 'volume', 'inspect', 'later'))).toMatchObject({
    policy: { quotaBytes: 2 ** 20, quotaInodes: 1 },
  });
  expect(() => writeFileSync(join(mount, 'later', 'more'), '')).toThrow(/ENOSPC|EDQUOT/);
  await expect(holdfast('volume', 'attach', 'cache')).rejects.toThrow(/had no backup/);
  expect(await holdfast('status')).toContain("volume 'cache' had no backup");
  await holdfast('volume', 'accept', 'cache');
  expect(await holdfast('status')).not.toContain("volume 'cache' had no backup");
  expect(await holdfast(...restore, '--yes')).toContain('the cluster is back');
  expect(await holdfast(...restore)).toMatch(/^apart .* it is back$/m);
  expect(await holdfast('--json', 'volume', 'inspect', 'manual')).toMatch(/"type": ?"block"/);

  expect(sqlite(join(mount, 'later', 'shop.db'), 'select count(*) from orders')).toBe('50000');
  expect(JSON.parse(await holdfast('--json', 'volume', 'inspect', 'fast'))).toMatchObject({
    policy: { type: 'block', quotaBytes: 64 * 2 ** 20, iops: 500, snapshotSchedule: '0 0 1 1 *' },
    scheduleOrigins: { backup: { pattern: '*' }, snapshot: { pattern: '*' } },
  });
  expect(await holdfast('backup', 'schedule', 'show', 'cache')).toContain('opted out');
  expect(await holdfast('backup', 'repo', 'schedule', 'nightly')).toContain('0 0 1 1 *');
  // The restored volumes are being backed up again, and restic checks only a repository that nobody else has locked.
  await peer.killBackupWorker();
  const where = ['--repo', REPOSITORY, '--password-file', password];
  execFileSync('restic', ['--no-cache', '--no-lock', ...where, 'check']);
});
