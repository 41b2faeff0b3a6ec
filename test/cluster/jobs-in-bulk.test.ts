import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { backup, DirectoryStore, initRepository, type Repository } from '@holdfast/backup';
import { ClusterClient } from '@holdfast/client';
import { HoldfastError } from '@holdfast/protocol';
import { DirectorySource } from '@holdfast/tree';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { Session } from '../../packages/client/src/session/session.ts';
import {
  type RestoreRequest,
  restoreIntoVolume,
  restoreToVolume,
} from '../../packages/volume-jobs/src/backup/backup-volume.ts';
import { receiveVolume } from '../../packages/volume-jobs/src/receive/receive-volume.ts';
import { sendVolume } from '../../packages/volume-jobs/src/send-volume.ts';
import {
  copyFromSnapshot,
  parseCopyDestination,
  parseCopySource,
} from '../../packages/volume-jobs/src/snapshot-copy.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';

const NAMES = Array.from({ length: 300 }, (_, index) => `file-${index}`);
const { signal } = new AbortController();
const report = { onDone() {}, onExpected() {}, onProgress() {}, onWarning() {}, signal };

let cluster: LocalCluster;
let client: ClusterClient;
let repository: Repository;
let backedUp: RestoreRequest;

const at = (...names: string[]): string => join(cluster.peer(0).mountPath, ...names);
const contentsOf = (volume: string): Promise<string[]> =>
  Promise.all(NAMES.map((name) => readFile(at(volume, 'files', name), 'utf8')));

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
  client = await ClusterClient.connect({ dataDirectory: cluster.peer(0).dataDirectory });
  await client.volumes.create('source', {});
  await client.snapshots.create('source', 'empty');
  await mkdir(at('source', 'files'));
  for (const name of NAMES) await writeFile(at('source', 'files', name), name);
  await client.snapshots.create('source', 'full');

  const store = new DirectoryStore(join(cluster.root, 'repository'));
  repository = await initRepository({ store, password: 'secret', cost: { N: 1024, r: 8, p: 1 } });
  const source = new DirectorySource(at('source'));
  const { snapshot } = await backup(repository, { source, path: '/source' });
  backedUp = { snapshot, isExact: false, lockWaitMs: 0 };
});
afterEach(() => vi.restoreAllMocks());
afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

async function restore(name: string): Promise<void> {
  const request = { ...backedUp, name, policy: {}, withPolicy: false, isForNew: false };
  await restoreToVolume(client, repository, request, report);
}

async function stream(volume: string, sent: { name: string; from?: string }): Promise<void> {
  const input = join(cluster.root, 'stream');
  await sendVolume(client, { ...sent, output: input, isCompressed: false }, report);
  const how = { policy: {}, takesPolicy: false, isResumable: true, force: false };
  await receiveVolume(client, { volume, input, ...how }, report);
}

const JOBS: Record<string, (volume: string) => Promise<unknown>> = {
  restore,
  'restore-over': (volume) =>
    restoreIntoVolume(client, repository, { ...backedUp, volume, names: [], force: false }, report),
  receive: (volume) => stream(volume, { name: 'source@full' }),
  'receive-change': async (volume) => {
    await stream(volume, { name: 'source@empty' });
    await stream(volume, { name: 'source@full', from: 'empty' });
  },
  copy: (volume) => {
    const from = parseCopySource('source@full/files');
    const to = parseCopyDestination(`${volume}:/`);
    return copyFromSnapshot(client, { from, to, overwrite: false }, report);
  },
};

it.each(Object.entries(JOBS))('%s sends its changes in batches', async (volume, job) => {
  await client.volumes.create(volume, {});
  const execute = vi.spyOn(Session.prototype, 'execute');
  await job(volume);
  const batches = execute.mock.calls.flatMap(([, one]) =>
    one.op === 'batch' ? one.steps.length : [],
  );
  expect(Math.max(...batches)).toBeGreaterThan(1);
  expect(await contentsOf(volume)).toEqual(NAMES);
});

it('goes on with a restore that has lost a batch, and trusts no file without its bytes', async () => {
  const fileSystem = client.fileSystem();
  const write = fileSystem.write.bind(fileSystem);
  const writes = vi.spyOn(fileSystem, 'write').mockImplementation(async (...call) => {
    if (writes.mock.calls.length !== NAMES.length) return write(...call);
    // The last file is committed without bytes, and the restore is told that they are written.
    const [node, , , , context] = call;
    const sync = () => fileSystem.sync(node, { dataOnly: false }, context);
    await sync();
    const outage = vi.spyOn(Session.prototype, 'execute');
    outage.mockRejectedValue(new HoldfastError('NO_QUORUM'));
    const answer = await write(...call);
    await sync().catch(() => {});
    outage.mockRestore();
    return answer;
  });
  await expect(restore('resumed')).rejects.toThrow(/the same command goes on/);
  vi.restoreAllMocks();
  await restore('resumed');
  expect(await contentsOf('resumed')).toEqual(NAMES);
});

it('names the snapshot to go back to when a restore over a volume is stopped', async () => {
  await client.volumes.create('stopped', {});
  const stop = new AbortController();
  const onProgress = (): void => stop.abort(new HoldfastError('EINTR', 'stopped'));
  const request = { ...backedUp, volume: 'stopped', names: [], force: false };
  await expect(
    restoreIntoVolume(client, repository, request, { ...report, onProgress, signal: stop.signal }),
  ).rejects.toThrow(/^stopped; .* kept as stopped@before-restore-/);
});
