import { ALL_CALLS, type NamedCall } from '@holdfast/api/table';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import type { RegistryChange } from '@holdfast/registry';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { FallingCluster } from '../testing/falling-cluster.ts';
import { LossyShard } from '../testing/lossy-shard.ts';
import { backupHandlers } from './backups.ts';
import { CallDispatcher } from './dispatcher.ts';
import type { ApiHandlers } from './handlers.ts';
import { restoreHandlers } from './restores.ts';
import { snapshotHandlers } from './snapshots.ts';
import { volumeHandlers } from './volumes.ts';

/** The registry of a peer that leads. */
const LEADING = { assertLeader: () => {}, read: async () => {} };

/** Calls a method of the framed protocol as the client 'guest', on a leader that has these parts. */
function call(
  parts: object,
  method: string,
  header: unknown,
  signal = new AbortController().signal,
): Promise<unknown> {
  const all = { registry: LEADING, map: {}, outbox: { note() {} }, volumeName() {}, ...parts };
  // Each test has only the parts that its calls use.
  const given = all as never;
  const handlers: Partial<ApiHandlers> = {
    volumes: volumeHandlers(given),
    snapshots: snapshotHandlers(
      Reflect.get(all, 'snapshots'),
      Reflect.get(all, 'groups'),
      Reflect.get(given, 'registry'),
      Reflect.get(given, 'expiry'),
    ),
    backups: backupHandlers(given),
    restores: restoreHandlers(given),
  };
  const row = ALL_CALLS.find(({ wire }) => wire?.method === method) as NamedCall;
  return new CallDispatcher(handlers as ApiHandlers, given).answer(row, {
    request: z.object(row.request).parse(header),
    caller: { role: 'client', name: 'guest' },
    isWire: true,
    signal,
    author: () => ({ by: 'A test' }),
  });
}

describe('a host without a peer', () => {
  const importFrom = async (cluster: FallingCluster, host: string): Promise<unknown> => {
    const source = { repository: '', volume: 'local', backup: '', host };
    const header = { name: 'v', policy: {}, restore: { source, withPolicy: false } };
    return call({ volumes: cluster.lifecycle() }, 'registry.volume-create', header);
  };

  it("cannot have another host's local Docker volume copied into the cluster", async () => {
    const cluster = new FallingCluster();
    await expect(importFrom(cluster, 'other')).rejects.toMatchObject({ code: 'FORBIDDEN' });
    expect(cluster.registry.volumeCount).toBe(0);
  });

  it('imports its own', async () => {
    const cluster = new FallingCluster();
    await importFrom(cluster, 'guest');
    expect(cluster.registry.volumeCount).toBe(1);
  });
});

describe.each([
  ['on a leader that does not know yet that it was deposed', 'NOT_LEADER'],
  ['that its caller has given up', 'EINTR'],
] as const)('a call %s', (_, code) => {
  function callLate(parts: object, method: string, header: unknown): Promise<unknown> {
    const caller = new AbortController();
    const read = async (): Promise<void> => {
      if (code === 'NOT_LEADER') throw new HoldfastError(code);
      caller.abort();
    };
    const all = { ...parts, registry: { ...LEADING, read } };
    return call(all, method, header, caller.signal).catch(codeOf);
  }

  it('does not roll a volume back, nor take a snapshot', async () => {
    const { snapshots } = new LossyShard();
    const base = await snapshots.create('v', 'base');
    const header = { volume: 'v', name: 'base', force: true, timeNs: 1n };
    expect(await callLate({ snapshots }, 'registry.snapshot-rollback', header)).toBe(code);
    const other = { ...header, name: 'removed' };
    expect(await callLate({ snapshots }, 'registry.snapshot-create', other)).toBe(code);
    expect(await snapshots.list('v')).toEqual([base]);
  });

  it('does not make a volume, nor remove one', async () => {
    const cluster = new FallingCluster();
    const volumes = cluster.lifecycle();
    const record = await volumes.create('v', {});
    await callLate({ volumes }, 'registry.volume-create', { name: 'removed', policy: {} });
    await callLate({ volumes }, 'registry.volume-remove', { name: 'v', force: true });
    expect([...cluster.registry.volumes]).toMatchObject([{ record }]);
  });
});

it('spares a younger snapshot of the name when a removal is asked for again', async () => {
  const { snapshots } = new LossyShard();
  const { generation } = await snapshots.create('v', 's');
  const header = { volume: 'v', number: 1, name: 's', generation };
  await call({ snapshots }, 'registry.snapshot-remove', header);
  const younger = await snapshots.create('v', 's');
  await call({ snapshots }, 'registry.snapshot-remove', header);
  expect(await snapshots.list('v')).toEqual([younger]);
});

it('does not give the options of a backup to a new volume that has the name by then', async () => {
  const cluster = new FallingCluster();
  const volumes = cluster.lifecycle();
  const restored = {
    ...(await volumes.create('v', {}, { shard: 1 })),
    restore: { claim: { by: 'filler' } },
  };
  const view = async (): Promise<unknown> => {
    await volumes.remove('v', true);
    await volumes.create('v', {}, { shard: 1 });
    return { volumes: [restored] };
  };
  const parts = { registry: { ...LEADING, view }, volumes };
  const header = { volume: restored.number, by: 'filler', policy: { quotaBytes: 100 } };
  const outcome = await call(parts, 'registry.restore-policy', header).catch(codeOf);
  expect([cluster.policies.registry.quotaBytes, outcome]).toEqual([0, 'NOT_FOUND']);
});

it('notes later backups and verifications after those of a host whose clock was ahead', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const cluster = new FallingCluster();
  const { number: volume } = await cluster.lifecycle().create('v', {});
  const execute = async (change: RegistryChange): Promise<unknown> =>
    cluster.registry.apply({ v: 1, id: `${change.op} ${Date.now()}`, time: '', change });
  const parts = { registry: { ...LEADING, execute } };
  const tell = async (now: string, at: string, problems: number): Promise<void> => {
    vi.setSystemTime(now);
    const counts = { files: 0, bytes: 0, bytesRead: 0, bytesSent: 0, tookMs: 0 };
    const backup = { id: 'ab'.repeat(32), at, repository: '/r', ...counts };
    await call(parts, 'registry.backup-note', { volume, backup });
    const verification = { at, readShare: 1, problems };
    await call(parts, 'registry.verification-note', { repository: '/r', verification });
  };
  const next = '2026-01-02T00:00:00.000Z';
  await tell('2026-01-01T00:00:00.000Z', '2026-03-01T00:00:00.000Z', 0);
  await tell('2026-01-02T00:05:00.000Z', next, 3);
  expect(cluster.registry.volume(volume)).toMatchObject({
    lastBackup: { at: next },
    lastVerification: { at: next, problems: 3 },
  });
});
