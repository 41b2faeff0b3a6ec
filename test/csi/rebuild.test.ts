// @module-tag long
/** Claims of Kubernetes before and after a fire. The test asks as the provisioner does. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { CsiVolume } from '../../packages/csi-driver/src/protocol/messages.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { startTestS3 } from '../s3/server.ts';
import { capability, LocalDriver, MIB, REFUSED } from './driver.ts';

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-claims-'));
const store = await startTestS3({
  bucket: 'backups',
  accessKeyId: 'key',
  secretAccessKey: 'secret',
});
const [password, keys] = [join(scratch, 'password'), join(scratch, 'keys')];
writeFileSync(password, 'secret', { mode: 0o600 });
writeFileSync(keys, 'AWS_ACCESS_KEY_ID=key\nAWS_SECRET_ACCESS_KEY=secret\n', { mode: 0o600 });
const SECRETS = ['--password-file', password, '--credentials-file', keys];
const REPOSITORY = ['--repo', `s3:http://127.0.0.1:${store.port}/backups/one`, ...SECRETS];
/** The names of their volumes differ only in a digest. */
const LONG = ['0', '1'].map((at) => `data-prometheus-kube-prometheus-stack-prometheus-${at}`);
const BLOCK = { type: 'block' };

let cluster: LocalCluster | undefined;
let driver: LocalDriver;

async function burn(): Promise<void> {
  await driver?.stop();
  await cluster?.close();
}

afterAll(async () => {
  await burn();
  await store.close();
  rmSync(scratch, { recursive: true });
});

async function begin() {
  await burn();
  cluster = await startLocalCluster({ peers: 1, mounts: false });
  const peer = cluster.peer(0);
  driver = new LocalDriver(peer);
  await Promise.all([peer.startMount('--volumes', driver.volumesPath), driver.start()]);
  return peer;
}

function claim(name: string, { id = randomUUID() as string, mib = 64, options = {} } = {}) {
  const names = { 'csi.storage.k8s.io/pvc/namespace': 'shop', 'csi.storage.k8s.io/pvc/name': name };
  const capacityRange = { requiredBytes: mib * MIB };
  return driver.create(`pvc-${id}`, { capacityRange, parameters: { ...names, ...options } });
}

async function inPod<T>({ volumeId }: CsiVolume, work: (folder: string) => T): Promise<T> {
  const use = { volumeId, targetPath: join(driver.kubelet, 'pods', randomUUID(), 'mount') };
  const volumeCapability = capability('SINGLE_NODE_MULTI_WRITER');
  await driver.call('NodePublishVolume', { ...use, volumeCapability });
  try {
    return work(use.targetPath);
  } finally {
    await driver.call('NodeUnpublishVolume', use);
  }
}

const write = (volume: CsiVolume, text: string) =>
  inPod(volume, (folder) => writeFileSync(join(folder, 'text'), text));
const namesIn = (volume: CsiVolume) => inPod(volume, (folder) => readdirSync(folder));
const read = (volume: CsiVolume) =>
  inPod(volume, (folder) => readFileSync(join(folder, 'text'), 'utf8'));

it('gives each claim its volume back, once, and only with its data', async () => {
  const old = await begin();
  old.startBackupWorker();
  await write(await claim('db', { options: BLOCK }), 'retained');
  const lostDb = await claim('db', { options: BLOCK });
  await write(lostDb, 'db');
  for (const name of ['early', ...LONG]) await write(await claim(name), name);
  await claim('cache', { options: { 'backup-schedule': 'none' } });
  await old.holdfast('backup', 'repo', 'add', 'nightly', ...REPOSITORY, '--init');
  await old.holdfast('backup', 'schedule', 'set', '*', '@yearly');
  await until('all backups', async () => {
    const { backups } = await old.status();
    return backups.filter(({ job }) => job?.doneAt !== undefined).length === 5;
  });

  const peer = await begin();
  const restore = () => peer.holdfast('cluster', 'restore', ...REPOSITORY, '--yes');
  const { volumeId: tooEarly } = await claim('early');
  const { promise: held, resolve: release } = Promise.withResolvers<void>();
  // The plan is made without a lock, and the first restore asks for one.
  const isLocking = ({ method, key }: { method: string; key: string }) =>
    method === 'PUT' && key.includes('/locks/');
  store.behaviour.fault = (request) =>
    isLocking(request) ? { what: 'held', until: held } : undefined;
  store.requests.length = 0;
  const first = restore().catch(String);
  await until('the first restore', async () => store.requests.some(isLocking));
  await expect(claim('db')).rejects.toMatchObject(REFUSED.alreadyExists);
  const asked = { id: randomUUID(), mib: 128, options: BLOCK };
  const db = await claim('db', asked);
  expect([db.capacityBytes, await claim('db', asked)]).toEqual([128 * MIB, db]);
  await expect(read(db)).rejects.toThrow(/is not complete/);
  release();
  expect(await first).toContain('claim shop/early has got a new volume');
  // A control plane that has outlived its nodes deletes the old claim.
  await driver.call('DeleteVolume', { volumeId: lostDb.volumeId });
  expect(await read(db)).toBe('db');
  for (const name of LONG) expect(await read(await claim(name))).toBe(name);

  const cache = await claim('cache');
  await expect(namesIn(cache)).rejects.toThrow(/had no backup/);
  await peer.holdfast('volume', 'accept', cache.volumeId.split(':')[0] ?? '');
  expect(await namesIn(cache)).toEqual([]);

  await driver.call('DeleteVolume', { volumeId: tooEarly });
  await restore();
  expect(await read(await claim('early'))).toBe('early');
  // The claim is deleted and made anew, while its volume is retained.
  expect(await namesIn(await claim('early'))).toEqual([]);
  await restore();
  expect(await namesIn(await claim(LONG[0] ?? ''))).toEqual([]);
}, 300_000);
