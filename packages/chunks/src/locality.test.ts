import { type ClusterMap, PARTITION_COUNT, type PeerNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import type { ChunkCluster, ChunkConnection } from './cluster.ts';
import { ChunkWriter } from './write.ts';

const HOSTS = 10;
const NUMBERS = Array.from({ length: HOSTS }, (_, index) => (index + 1) as PeerNumber);
/** Chunks that a peer has space for. */
const CAPACITY = 1_000;
const POLICY = { replicas: 3, minReplicas: 3 };

/** Ten peers that count their chunks, and mounts on their hosts. A chunk takes 10 ms. */
function tenHosts(down?: PeerNumber) {
  const rows = NUMBERS.flatMap((a) =>
    NUMBERS.flatMap((b) => NUMBERS.filter((c) => a < b && b < c).map((c) => [a, b, c])),
  );
  const partitions = Array.from({ length: PARTITION_COUNT }, (_, index) => {
    return { replicas: rows[index % rows.length] };
  });
  const peers = NUMBERS.map((number) => ({ number, state: number === down ? 'down' : 'up' }));
  const held = new Map(NUMBERS.map((number) => [number, 0]));
  let nowMs = 0;
  const to = (peer: PeerNumber): ChunkConnection => ({
    call: async <T>() => {
      const count = (held.get(peer) as number) + 1;
      held.set(peer, count);
      return { header: { usedPart: count / CAPACITY } as T, body: new Uint8Array() };
    },
  });
  const mountOn = (number: PeerNumber) => {
    const cluster: ChunkCluster = {
      map: { epoch: 1, peers, partitions } as unknown as ClusterMap,
      operationWaitMs: 1,
      identity: { number },
      ready: async () => {},
      refresh: async () => {},
      connections: { to },
    };
    const writer = new ChunkWriter(cluster, () => nowMs, { holder: 'mount', owedBytes: () => 0 });
    return async (chunks: number, policy = POLICY): Promise<void> => {
      for (let chunk = 0; chunk < chunks; chunk++, nowMs += 10)
        await writer.write(Buffer.from('bytes'), policy);
    };
  };
  return { held, mountOn };
}

it("gives the writer's host a copy of each chunk, and spreads the other two", async () => {
  const { held, mountOn } = tenHosts();
  await mountOn(4 as PeerNumber)(270);
  expect(held.get(4 as PeerNumber)).toBe(270);
  held.delete(4 as PeerNumber);
  expect(Math.min(...held.values())).toBeGreaterThan(30);
  expect(Math.max(...held.values())).toBeLessThan(90);
});

it('spreads a volume that has one copy', async () => {
  const { held, mountOn } = tenHosts();
  await mountOn(4 as PeerNumber)(100, { replicas: 1, minReplicas: 1 });
  expect(held.get(4 as PeerNumber)).toBeLessThan(30);
});

it('writes elsewhere while its own peer is down', async () => {
  const { held, mountOn } = tenHosts(4 as PeerNumber);
  await mountOn(4 as PeerNumber)(30);
  expect(held.get(4 as PeerNumber)).toBe(0);
  expect(held.values().reduce((sum, count) => sum + count)).toBe(90);
});

it.each([
  ['one host writes all', [[1, 3_000]]],
  [
    'others go on where one has stopped',
    [
      [1, 1_000],
      [2, 1_000],
      [3, 1_000],
    ],
  ],
] as const)('fills no host while the cluster has a tenth free, if %s', async (_, writes) => {
  const { held, mountOn } = tenHosts();
  for (const [host, chunks] of writes) await mountOn(host as PeerNumber)(chunks);
  expect(Math.max(...held.values())).toBeLessThan(CAPACITY);
});
