/** What a repository's password opens, and how a rebuild gets the rest. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRepository, type Repository } from '@holdfast/backup';
import { DirectoryStore } from '@holdfast/object-store';
import { afterAll, expect, test } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-secrets-'));
const receiver = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
await once(receiver, 'listening');
const ORIGIN = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
const WEBHOOK = `${ORIGIN}/webhook-hidden`;
const ALL = ['far-hidden', 'near-hidden', 'webhook-hidden'];

let cluster: LocalCluster | undefined;
const opened = new Map<string, Promise<Repository>>();

afterAll(async () => {
  await cluster?.close();
  receiver.close();
  rmSync(scratch, { recursive: true });
});

/** Destroys the cluster, if there is one, and begins another. */
async function begin() {
  await cluster?.close();
  cluster = await startLocalCluster({ peers: 1 });
  const peer = cluster.peer(0);
  return { peer, holdfast: (...words: string[]) => peer.holdfast(...words) };
}

function at(name: string): string[] {
  const password = join(scratch, `${name}.password`);
  writeFileSync(password, `${name}-hidden`);
  return ['--repo', join(scratch, name), '--password-file', password];
}

function repository(name: string): Promise<Repository> {
  return opened.getOrInsertComputed(name, () =>
    openRepository({ store: new DirectoryStore(join(scratch, name)), password: `${name}-hidden` }),
  );
}

async function documentsIn(name: string): Promise<unknown[]> {
  const one = await repository(name);
  // A worker may replace one meanwhile.
  const load = (id: Parameters<Repository['load']>[1]) =>
    one.load('holdfast', id).catch(() => ({}));
  return Promise.all((await one.ids('holdfast')).map(load));
}

async function secretsIn(name: string): Promise<string[]> {
  return [...new Set(JSON.stringify(await documentsIn(name)).match(/\w+-hidden/g))].sort();
}

const untilHolds = (name: string, secrets: readonly string[]) =>
  until(`${secrets.join()} in ${name}`, async () => `${await secretsIn(name)}` === secrets.join());

test('a repository holds only its own secrets, also one that an earlier release gave all', async () => {
  const { peer, holdfast } = await begin();
  await holdfast('webhook', 'set', WEBHOOK);
  for (const name of ['near', 'far']) {
    await holdfast('backup', 'repo', 'add', name, ...at(name), '--init');
    await holdfast('volume', 'create', `${name}-db`);
    writeFileSync(join(peer.mountPath, `${name}-db`, 'rows'), name, { flush: true });
    await holdfast('backup', 'schedule', 'set', `${name}-*`, '@yearly', '--repo', name);
  }
  peer.startBackupWorker();
  for (const name of ['near', 'far']) await untilHolds(name, [`${name}-hidden`]);

  await peer.killBackupWorker();
  const [saved] = (await documentsIn('near')) as [{ settings: object }];
  const settings = { ...saved.settings, webhook: WEBHOOK, withheld: undefined };
  const earlier = { version: 1, savedAt: '2026-01-01T00:00:00.000Z', settings };
  await (await repository('near')).save('holdfast', earlier);
  expect(await secretsIn('near')).toContain('webhook-hidden');
  peer.startBackupWorker();
  await untilHolds('near', ['near-hidden']);
});

test('a rebuild brings back what it can open, and asks for the rest', async () => {
  const { peer, holdfast } = await begin();
  const restore = ['cluster', 'restore', ...at('near')];
  const plan = await holdfast(...restore);
  expect(plan).toContain(`'holdfast backup repo add far --repo ${join(scratch, 'far')} --password`);
  expect(plan).toContain(`the webhook at ${ORIGIN} needs its URL`);
  await expect(holdfast(...restore, '--yes')).rejects.toThrow(
    /not everything is back.*'far' needs its password.*volume 'far-db'/,
  );
  expect(await holdfast('volume', 'ls')).not.toContain('far-db');

  await holdfast('backup', 'repo', 'add', 'far', ...at('far'), '--all-secrets');
  await holdfast('webhook', 'set', WEBHOOK);
  expect(await holdfast(...restore, '--yes')).toContain('the cluster is back');
  for (const name of ['near', 'far'])
    expect(readFileSync(join(peer.mountPath, `${name}-db`, 'rows'), 'utf8')).toBe(name);
  expect(await holdfast('backup', 'schedule', 'show', 'far-db')).toContain("default of 'far-*'");
  peer.startBackupWorker();
  await untilHolds('far', ALL);
  expect(await secretsIn('near')).toEqual(['near-hidden']);
});

test('the repository that may hold all is enough for a rebuild, until that is taken back', async () => {
  const { clusterId } = await (cluster as LocalCluster).peer(0).status();
  const { peer, holdfast } = await begin();
  const restore = ['cluster', 'restore', ...at('far'), '--cluster', clusterId, '--yes'];
  expect(await holdfast(...restore)).toContain('with 2 volumes restored');
  expect(await holdfast('webhook', 'show')).toContain(ORIGIN);
  expect(await holdfast('backup', 'repo', 'inspect', 'far')).toContain('it holds all');
  await holdfast('backup', 'repo', 'add', 'far', ...at('far'), '--replace');
  peer.startBackupWorker();
  await untilHolds('far', ['far-hidden']);
});

test('a volume without a backup is in the settings before the next backup', {
  tags: 'long',
}, async () => {
  await (cluster as LocalCluster).peer(0).holdfast('volume', 'create', 'unscheduled');
  await expect.poll(async () => JSON.stringify(await documentsIn('far'))).toContain('unscheduled');
});
