import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backup, initRepository, type Repository } from '@holdfast/backup';
import { DirectorySource } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import type { JobOrder } from '@holdfast/protocol';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import type { RunParts } from './backup-run.ts';
import { doRun } from './runs.ts';

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** Scheduled backups of volume 1 on two days. */
async function backUpTwice(repository: Repository, cluster: string): Promise<void> {
  const source = await mkdtemp(join(tmpdir(), 'holdfast-runs-'));
  onTestFinished(() => rm(source, { recursive: true }));
  for (const day of [1, 2])
    await backup(repository, {
      source: new DirectorySource(source),
      path: '/volumes/v',
      hostname: `holdfast-${cluster}`,
      tags: ['holdfast-schedule', `holdfast-base=1/${day}`, `holdfast-run=1/day${day}`],
    });
}

function pruneAt(
  place: string,
  signal: AbortSignal,
  volumes: readonly object[] = [],
): Promise<unknown> {
  const credentials = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  const order = {
    job: { kind: 'prune' },
    repository: { place },
    secrets: { password: 'p', credentials },
    volumes,
  };
  const client = { cluster: { map: { clusterId: 'c' } }, volumes: { list: async () => volumes } };
  const parts = { client, held: { confirm: async () => {} }, signal, report: () => {} };
  return doRun(order as unknown as JobOrder, parts as unknown as RunParts);
}

it.each([
  ['prune', []],
  ['forget', [{ name: 'v', number: 1, policy: { backupKeep: 'last=1' } }]],
])('gives way to backups when the lock of another does not let it %s', async (_, volumes) => {
  const place = await mkdtemp(join(tmpdir(), 'holdfast-runs-'));
  onTestFinished(() => rm(place, { recursive: true }));
  const store = new DirectoryStore(place);
  const repository = await initRepository({ store, password: 'p' });
  await backUpTwice(repository, 'c');
  await repository.save('locks', { time: new Date().toISOString(), hostname: 'dead', pid: 1 });
  const list = store.list.bind(store);
  const waited = new AbortController();
  // A look at the locks takes a minute, and to wait after that is an AbortError.
  vi.spyOn(DirectoryStore.prototype, 'list').mockImplementation((folder) => {
    if (folder === 'locks/') {
      vi.setSystemTime(Date.now() + 60_000);
      waited.abort();
    }
    return list(folder);
  });
  await expect(pruneAt(place, waited.signal, volumes)).rejects.toMatchObject({ code: 'EBUSY' });
});

const VOLUME = { name: 'v', number: 1, policy: { backupKeep: 'last=1', backupRepository: 'r' } };

/** Takes up the run of cluster 'c' that is due on the second day, in a repository that has a backup of each day by `cluster`. */
async function backupsLeft(cluster: string, volumeNow: object | undefined): Promise<number> {
  const place = await mkdtemp(join(tmpdir(), 'holdfast-runs-'));
  onTestFinished(() => rm(place, { recursive: true }));
  const repository = await initRepository({ store: new DirectoryStore(place), password: 'p' });
  await backUpTwice(repository, cluster);
  const secrets = { password: 'p', credentials: {} };
  const order = {
    job: { kind: 'backup' },
    repository: { name: 'r', place },
    secrets,
    volume: VOLUME,
    due: 'day2',
  };
  const volumes = {
    get: async () => volumeNow,
    list: async () => [volumeNow],
  };
  const client = { cluster: { map: { clusterId: 'c' } }, volumes, call: async () => ({}) };
  const parts = { client, signal: new AbortController().signal, report: () => {} };
  const failures = await doRun(order as unknown as JobOrder, parts as unknown as RunParts);
  if (failures.size > 0) throw failures.values().next().value;
  return (await repository.ids('snapshots')).length;
}

it("does not take another cluster's backup for that of its run", async () => {
  // It goes on to make one.
  await expect(backupsLeft('other', undefined)).rejects.toThrow("there is no volume 'v'");
});

it('does not back up another volume that has got the name since the run was handed out', async () => {
  await expect(backupsLeft('other', { ...VOLUME, number: 2 })).rejects.toThrow(
    'another one has its name',
  );
});

it.each([
  ['is as it was', VOLUME, 1],
  ['was withdrawn', { ...VOLUME, policy: { backupRepository: 'r' } }, 2],
  [
    'is for another repository now',
    { ...VOLUME, policy: { ...VOLUME.policy, backupRepository: 's' } },
    2,
  ],
  ["is another volume's now", { ...VOLUME, number: 2 }, 2],
])('goes by the rule of what to keep at its end, which %s', async (_, volumeNow, left) => {
  expect(await backupsLeft('c', volumeNow)).toBe(left);
});

/** A run whose store has taken its first request, and never answers. */
async function hangingRun(signal: AbortSignal): Promise<{ readonly run: Promise<unknown> }> {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const run = pruneAt(
    `s3:http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket`,
    signal,
  );
  await once(server, 'request');
  return { run };
}

it('can be cancelled while its repository does not open', async () => {
  const stop = new AbortController();
  const { run } = await hangingRun(stop.signal);
  stop.abort(new Error('cancelled'));
  await expect(run).rejects.toThrow('cancelled');
});

it('fails when its repository does not open in time', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const { run } = await hangingRun(new AbortController().signal);
  vi.runOnlyPendingTimers();
  await expect(run).rejects.toMatchObject({ code: 'DEADLINE' });
});
