import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DirectoryStore, initRepository } from '@holdfast/backup';
import type { JobOrder } from '@holdfast/protocol';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { doRun, type RunParts } from './runs.ts';

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

function pruneAt(
  place: string,
  signal: AbortSignal,
  volumes: readonly object[] = [],
): Promise<void> {
  const credentials = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  const order = {
    job: { kind: 'prune' },
    repository: { place },
    secrets: { password: 'p', credentials },
    volumes,
  };
  const client = { cluster: { map: { clusterId: 'c' } } };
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

/** A run whose store has taken its first request, and never answers. */
async function hangingRun(signal: AbortSignal): Promise<{ readonly run: Promise<void> }> {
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
