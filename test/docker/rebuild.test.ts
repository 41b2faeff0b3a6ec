// @module-tag long
/** A fire by docs/how-to/rebuild.md, with all that lies outside the cluster: a repository and a bucket in S3, a webhook, and a stack that does not wait. */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer as createWebServer } from 'node:http';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { scriptsOf } from '../guides/page.ts';
import type { Host } from '../lab/host.ts';
import { Lab } from '../lab/lab.ts';
import { startTestS3 } from '../s3/server.ts';
import { BUSYBOX, OneHost, SLOWLY } from './one-host.ts';
import { withOptionsCheck } from './other-options.ts';

const [GUIDE = ''] = scriptsOf(join(import.meta.dirname, '../../docs/how-to/rebuild.md'));
const KEYS = { accessKeyId: 'key', secretAccessKey: 'secret' };
const RELAY = `const { connect, createServer } = require('node:net');
const [path, port] = process.argv.slice(1);
createServer((near) => require('node:stream').pipeline(near, connect(path), near, () => {})).listen(port, '127.0.0.1');`;

/** Lets hosts reach a server of this process at its own address. They share files with it, but no network. */
async function lend(lab: Lab, port: number, hosts: readonly Host[]): Promise<string> {
  const path = join(lab.root, `${port}.sock`);
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1').on('error', () => near.destroy());
    near.on('error', () => far.destroy());
    near.pipe(far).pipe(near);
  }).listen(path);
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  for (const host of hosts)
    host.spawn([process.execPath, '-e', RELAY, path, `${port}`], '/dev/null');
  return `http://127.0.0.1:${port}`;
}

async function surroundings() {
  const lab = await Lab.up({ hosts: 2, kind: 'engine' });
  onTestFinished(() => lab.down());
  const backups = await startTestS3({ bucket: 'backups', ...KEYS });
  const cold = await startTestS3({ bucket: 'cold', ...KEYS });
  const heard: string[] = [];
  const receiver = createWebServer((request, response) => {
    request.on('data', (part) => heard.push(`${request.url} ${part}`));
    request.on('end', () => response.end());
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  onTestFinished(async () => {
    receiver.close();
    await Promise.all([backups.close(), cold.close()]);
  });
  const [password, keys] = [join(lab.root, 'password'), join(lab.root, 'keys')];
  writeFileSync(password, 'secret', { mode: 0o600 });
  writeFileSync(keys, 'AWS_ACCESS_KEY_ID=key\nAWS_SECRET_ACCESS_KEY=secret\n', { mode: 0o600 });
  const at = (port: number) => lend(lab, port, lab.hosts);
  const credentials = ['--credentials-file', keys];
  const place = `s3:${await at(backups.port)}/backups/one`;
  return {
    lab,
    backups,
    cold,
    heard,
    repository: ['--repo', place, '--password-file', password, ...credentials],
    guide: GUIDE.replace(/s3:https:\S+/, place)
      .replace('/etc/holdfast/backup-password', password)
      .replace('/etc/holdfast/s3.keys', keys),
    bucket: [`s3:${await at(cold.port)}/cold/one`, ...credentials],
    webhook: `${await at((receiver.address() as AddressInfo).port)}/hidden`,
  };
}

function run(volume: string, script: string): string[] {
  return [
    'run',
    '--rm',
    '--network=none',
    `--volume=${volume}:/data`,
    BUSYBOX,
    'sh',
    '-ec',
    script,
  ];
}

it('rebuilds from S3 with bucket and webhook, and an early container waits for its data', async () => {
  const { lab, backups, cold, heard, repository, guide, bucket, webhook } = await surroundings();
  const old = await OneHost.on(lab, 1);
  await old.holdfast('backup', 'repo', 'add', 'nightly', ...repository, '--init', '--all-secrets');
  await old.holdfast('bucket', 'set', ...bucket);
  await old.holdfast('webhook', 'set', webhook);
  const createDb = ['volume', 'create', '-d', 'holdfast', '-o', 'size=1G', 'db'];
  await old.docker(...createDb);
  for (const name of ['films', 'photos'])
    await old.docker('volume', 'create', '-d', 'holdfast', '-o', 'archive-after=30d', name);
  await old.docker('volume', 'create', '-d', 'holdfast', '-o', 'backup-schedule=none', 'cache');
  const sum = await old.docker(...run('db', 'seq 500000 >/data/rows; md5sum /data/rows'));
  await old.docker(...run('photos', 'echo cat >/data/one'));
  await old.holdfast('backup', 'schedule', 'set', '*', '@yearly');
  const doneRuns = async () => (await old.holdfast('--json', 'status')).match(/"doneAt"/g)?.length;
  await expect.poll(doneRuns, SLOWLY).toBe(3);
  await old.host.kill();

  const fresh = await OneHost.on(lab, 2);
  expect(await fresh.shell(guide)).toMatch(/^db .* restore it$/m);
  const restore = () => fresh.shell(`${guide} --yes`);
  const { promise: until, resolve: release } = Promise.withResolvers<void>();
  // The plan is made without a lock, and the first restore takes one.
  let isRestoring = false;
  backups.behaviour.fault = ({ method, key }) => {
    isRestoring ||= method === 'PUT' && key.includes('/locks/');
    return isRestoring && key.includes('/data/') ? { what: 'held', until } : undefined;
  };
  cold.behaviour.fault = () => ({ what: 'status', status: 403, code: 'AccessDenied' });
  heard.length = 0;
  const first = restore().catch(String);
  await expect.poll(() => fresh.holdfast('volume', 'ls'), SLOWLY).toMatch(/^photos /m);
  await withOptionsCheck(fresh.host, () => fresh.docker(...createDb));
  // Docker gives up before the data is let through.
  await expect(fresh.docker(...run('db', 'true'))).rejects.toThrow(/'db' is not complete yet/);
  const early = fresh.docker(...run('db', 'md5sum /data/rows'));
  await expect.poll(() => fresh.docker('volume', 'ls', '-q'), SLOWLY).toContain('db');
  release();
  expect(await early).toBe(sum);

  expect(await first).toMatch(/the bucket: .*'holdfast volume set photos archive-after=30d'/s);
  expect(await fresh.docker(...run('photos', 'cat /data/one'))).toBe('cat\n');
  await expect(fresh.docker(...run('cache', 'true'))).rejects.toThrow(/'cache' had no backup/);
  await fresh.holdfast('volume', 'accept', 'cache');
  await fresh.docker(...run('cache', 'true'));
  cold.behaviour.fault = () => undefined;
  await fresh.holdfast('volume', 'rm', '--force', 'films');
  expect(await restore()).toContain('with 3 volumes restored');
  expect(await fresh.holdfast('bucket', 'show')).toContain('/cold/one');
  expect(await fresh.holdfast('--json', 'volume', 'inspect', 'films')).toMatch(/archiveAfterMs/);
  await fresh.holdfast('volume', 'set', 'photos', 'archive-after=30d');
  // The new cluster backs up with the saved keys, and tells the saved address.
  await fresh.holdfast('backup', 'schedule', 'run', 'db');
  const shown = () => fresh.holdfast('backup', 'schedule', 'show', 'db');
  await expect.poll(shown, SLOWLY).toMatch(/last done: +\d/);
  await fresh.holdfast('webhook', 'test');
  expect(heard.join()).toContain('/hidden ');
}, 600_000);
