import { codeOf } from '@holdfast/protocol';
import type { RegistryChange } from '@holdfast/registry';
import type { PeerIdentity, WireHandler, WireRequest, WireServer } from '@holdfast/wire';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { FallingCluster } from '../../testing/falling-cluster.ts';
import { LossyShard } from '../../testing/lossy-shard.ts';
import { type RegistryServiceOptions, serveRegistry } from './registry-service.ts';

/** Calls a method as the client 'guest', on a leader that has these parts. */
function call(parts: object, method: string, header: unknown): Promise<unknown> {
  const handlers = new Map<string, WireHandler<unknown>>();
  const handle: WireServer['handle'] = (name, _roles, shape, handler) =>
    void handlers.set(name, (request) => handler({ ...request, header: shape(request.header) }));
  const all = { registry: { assertLeader: () => {} }, map: { onChange: () => {} }, ...parts };
  serveRegistry({ handle } as WireServer, all as unknown as RegistryServiceOptions);
  const peer = { role: 'client', name: 'guest' } as PeerIdentity;
  return (handlers.get(method) as WireHandler<unknown>)({ header, peer } as WireRequest);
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
  const parts = { registry: { assertLeader: () => {}, view }, volumes };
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
  const parts = { registry: { assertLeader: () => {}, execute } };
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
