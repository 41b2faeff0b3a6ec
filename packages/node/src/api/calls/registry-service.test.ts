import type { PeerIdentity, WireHandler, WireRequest, WireServer } from '@holdfast/wire';
import { describe, expect, it } from 'vitest';
import { FallingCluster } from '../../testing/falling-cluster.ts';
import { type RegistryServiceOptions, serveRegistry } from './registry-service.ts';

describe('a host without a peer', () => {
  const importFrom = async (cluster: FallingCluster, host: string): Promise<unknown> => {
    const handlers = new Map<string, WireHandler<unknown>>();
    const handle: WireServer['handle'] = (method, _roles, shape, handler) =>
      void handlers.set(method, (request) =>
        handler({ ...request, header: shape(request.header) }),
      );
    const parts = {
      registry: { assertLeader: () => {} },
      map: { onChange: () => {} },
      volumes: cluster.lifecycle(),
    };
    serveRegistry({ handle } as WireServer, parts as unknown as RegistryServiceOptions);
    const source = { repository: '', volume: 'local', backup: '', host };
    const header = { name: 'v', policy: {}, restore: { source, withPolicy: false } };
    const peer = { role: 'client', name: 'guest' } as PeerIdentity;
    const create = handlers.get('registry.volume-create') as WireHandler<unknown>;
    return create({ header, peer } as WireRequest);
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
