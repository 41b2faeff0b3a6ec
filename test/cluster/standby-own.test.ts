// @module-tag long
/** A standby's own snapshots and backups outlast all that the operator of its primary can do. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { VolumeRecord } from '@holdfast/protocol';
import { scheduledTime } from '@holdfast/schedule';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { holdfast } from './command-line.ts';
import { Site } from './sites.ts';

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-standby-own-'));
const PASSWORD = join(scratch, 'password');
const VOLUMES = ['db', 'files'];

let primary: Site;
let standby: Site;
/** What the standby had before the primary went bad. */
let own: { snapshots: string[][]; backups: string[] };

const on = (site: Site, line: string) => site.holdfast(...line.split(' '));
const backups = async () =>
  (JSON.parse(await on(standby, '--json backup ls --repo vault')) as { id: string }[]).map(
    ({ id }) => id,
  );
const scheduled = async (volume: string) =>
  (await standby.snapshots(volume)).filter((name) => scheduledTime(name) !== undefined);

/** Has the standby's schedules run once more, with their rules of what to keep. */
async function runSchedules(): Promise<void> {
  const now = new Date().toISOString();
  for (const volume of VOLUMES) await on(standby, `backup schedule run ${volume}`);
  await until('the schedules', async () => {
    const { backups: all } = await standby.peer.status();
    const taken = await Promise.all(VOLUMES.map(scheduled));
    return (
      all.filter(({ job }) => (job?.doneAt ?? '') > now).length === VOLUMES.length &&
      taken.every((names) => (scheduledTime(names.at(-1) ?? '') ?? 0) > Date.parse(now))
    );
  });
}

async function expectOwn(): Promise<void> {
  expect(await backups()).toEqual(expect.arrayContaining(own.backups));
  for (const [at, volume] of VOLUMES.entries()) {
    expect(own.snapshots[at]).not.toEqual([]);
    for (const name of own.snapshots[at] ?? [])
      expect(readFileSync(standby.path(volume, '.snapshots', name, 'rows'), 'utf8')).toBe('good');
  }
}

beforeAll(async () => {
  writeFileSync(PASSWORD, 'secret', { mode: 0o600 });
  [primary, standby] = await Promise.all([Site.start(), Site.start()]);
  for (const [name, site] of Object.entries({ primary, standby }))
    await on(
      site,
      `backup repo add vault --repo ${join(scratch, name)} --password-file ${PASSWORD} --init`,
    );
  for (const volume of VOLUMES) await on(primary, `volume create ${volume}`);
  await on(primary, 'snapshot create db@empty');
  for (const volume of VOLUMES)
    writeFileSync(primary.path(volume, 'rows'), 'good', { flush: true });
  await primary.pair(standby, 'shop', ...VOLUMES, '--interval', '2s');
  await primary.untilSynced('shop');
});

afterAll(async () => {
  await Promise.all([primary?.cluster.close(), standby?.cluster.close()]);
  rmSync(scratch, { recursive: true });
});

test('a standby takes snapshots and backups of its copies by schedule, while rounds arrive', async () => {
  for (const volume of VOLUMES) {
    await standby.holdfast('snapshot', 'schedule', 'set', volume, '* * * * *', '--keep', 'last=50');
    await on(standby, `backup schedule set ${volume} @yearly --repo vault --keep-last 50`);
  }
  await runSchedules();
  own = { snapshots: await Promise.all(VOLUMES.map(scheduled)), backups: await backups() };
  await expectOwn();
});

test("the primary's key to the standby may list them, and change nothing", async () => {
  const mirrors = join(primary.peer.dataDirectory, 'mirrors');
  const as = [
    '--data',
    join(mirrors, readdirSync(mirrors)[0] ?? ''),
    '--host',
    `127.0.0.1:${standby.peer.port + 2}`,
  ];
  const snapshot = `db@${own.snapshots[0]?.[0]}`;
  const listed = await holdfast([...as, 'snapshot', 'ls', 'db']);
  expect(listed.stdout, listed.stderr).toContain(own.snapshots[0]?.[0]);
  for (const line of [
    `snapshot rm ${snapshot}`,
    `snapshot rollback ${snapshot}`,
    'snapshot schedule set db @hourly --keep last=1',
    'backup schedule set db @hourly --keep-last 1',
    'volume rm --force db',
    'backup repo rm vault',
    'mirror rm shop',
  ])
    expect((await holdfast([...as, '--json', ...line.split(' ')])).stderr, line).toContain(
      '"FORBIDDEN"',
    );
  await expectOwn();
});

test('they outlast bad rounds, a rollback, and a switch that brings rules which keep nothing', async () => {
  await on(primary, 'snapshot rollback db@empty');
  writeFileSync(primary.path('files', 'rows'), 'pay', { flush: true });
  for (const volume of VOLUMES) {
    await primary.holdfast('snapshot', 'schedule', 'set', volume, '* * * * *', '--keep', 'last=1');
    await on(primary, `backup schedule set ${volume} @yearly --repo vault --keep-last 1`);
    await on(primary, `volume set ${volume} trash=none`);
  }
  await primary.untilSynced('shop');
  expect(readFileSync(standby.path('files', 'rows'), 'utf8')).toBe('pay');
  const copies = JSON.parse(await on(standby, '--json volume ls')) as VolumeRecord[];
  expect(copies.map(({ policy }) => policy.trashMs)).not.toContain(0);
  await on(primary, 'mirror demote shop');
  await runSchedules();
  await expectOwn();
});

test('they outlast the removal of the volumes and the mirror on the primary, and can be restored', async () => {
  await on(standby, 'mirror demote shop');
  await on(primary, 'volume rm --force db');
  await until(
    'the mirror to fail',
    async () => (await standby.mirror('shop'))?.problem !== undefined,
  );
  await on(primary, 'mirror rm shop');
  await on(primary, 'volume rm --force files');
  await expectOwn();
  await on(standby, `backup restore ${own.backups[0]} --repo vault --to saved`);
  expect(readFileSync(standby.path('saved', 'rows'), 'utf8')).toBe('good');
});
