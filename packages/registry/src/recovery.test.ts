import type { PeerNumber, PeerRecord, ShardId } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import type { RegistryChange } from './commands.ts';
import { begun, facts, type RegistryBench } from './testing/registry-bench.ts';

const numbers = (...all: number[]) => all as PeerNumber[];

/** Peers a, b and c, and a volume that c uses. */
function threePeers(): RegistryBench {
  const bench = begun();
  for (const name of ['b', 'c']) {
    const { peer } = bench.do({ op: 'register-peer', peer: facts(name), serial: `${name}1` });
    bench.do({ op: 'set-peer-state', peer: (peer as PeerRecord).number, state: 'up' });
  }
  const { volume } = bench.do({ op: 'create-volume', name: 'v', policy: {} });
  bench.do({ op: 'volume-ready', volume: volume!.number });
  bench.do({ op: 'attach', name: 'v', host: 'c' });
  return bench;
}

function recovery(...records: PeerRecord[]): RegistryChange {
  const survivors = records.map(({ number }) => number);
  return {
    op: 'recover-cluster',
    cluster: { incarnation: 1, survivors, firstPeer: 1001 as PeerNumber },
    peers: records.map((record) => ({ record, serial: `${record.name}1` })),
    shards: [0, 1, 2].map((shard) => ({ shard: shard as ShardId, members: survivors })),
  };
}

it('keeps only the survivors, and gives out no number that the others may have', () => {
  const bench = threePeers();
  const { revision } = bench.state;
  const change = recovery(bench.peer(2)!);
  bench.do(change);
  const { map } = bench;
  expect(map.peers.map(({ name }) => name)).toEqual(['b']);
  expect(map.revoked).toEqual(['a1', 'c1']);
  expect(map.partitions.every(({ replicas }) => replicas.join() === '2')).toBe(true);
  expect(map.epoch).toBeGreaterThan(1_000_000);
  expect(bench.state.revision).toBeGreaterThan(revision + 1_000_000);
  expect(bench.state.volumeNamed('v')?.record.attachedTo).toEqual([]);
  const since = bench.state.revision;
  const { volume } = bench.do({ op: 'create-volume', name: 'w', policy: {}, since });
  expect(volume?.number).toBeGreaterThan(10_000);
  expect(bench.do({ op: 'register-peer', peer: facts('d'), serial: 'd1' }).peer?.number).toBe(1001);
  expect(bench.do(change).changed).toBe(false);
  expect(bench.map.peers).toHaveLength(2);
});

it('gives data to a survivor that was drained, and to one that it has not heard of', () => {
  const bench = threePeers();
  bench.do({ op: 'drain-peer', peer: 2 as PeerNumber, force: true });
  const late: PeerRecord = { ...facts('d'), number: 4 as PeerNumber, state: 'out', weight: 0 };
  bench.do(recovery(bench.peer(2)!, late));
  expect(bench.map.partitions[0]?.replicas.toSorted((a, b) => a - b)).toEqual(numbers(2, 4));
});

it('is finished only in its own incarnation', () => {
  const bench = threePeers();
  bench.do(recovery(bench.peer(1)!));
  expect(bench.try({ op: 'finish-recovery', incarnation: 2 })).toMatchObject({ code: 'CONFLICT' });
  expect(bench.map.recovery?.isFinished).toBe(false);
  bench.do({ op: 'finish-recovery', incarnation: 1 });
  expect(bench.map.recovery?.isFinished).toBe(true);
});
