/** An operator's way through a fire: one schedule for all volumes, a new cluster, and a stack that starts too early. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-default-schedules-'));
const password = join(scratch, 'password');
writeFileSync(password, 'secret', { mode: 0o600 });
const ADD_REPOSITORY = ['backup', 'repo', 'add', 'nightly', '--repo', join(scratch, 'repository')];

let cluster: LocalCluster | undefined;

afterAll(async () => {
  await cluster?.close();
  rmSync(scratch, { recursive: true });
});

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
  return { holdfast, missing, untilBackedUp, mount: peer.mountPath };
}

test('one command backs up all volumes, present and future, but those that say no', async () => {
  const { holdfast, missing, untilBackedUp, mount } = await begin();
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
});

test("'latest' does not take the empty volume of a new cluster for the lost one", async () => {
  const { holdfast, untilBackedUp, mount } = await begin();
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
