import type { ClusterMap, PeerNumber, PeerRecord, ShardId } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { nextShardChange } from './shard-growth.ts';
import { begun, facts } from './testing/registry-bench.ts';
import { checkRegistryCommand } from './validate.ts';

const FIRST = 1 as PeerNumber;
const ADD = { op: 'add-shard', shard: 3 as ShardId, members: [FIRST] } as const;

/** Three shards on the first five peers. */
function mapOf(count: number, more: Partial<ClusterMap> = {}, down = 0): ClusterMap {
  const peers = Array.from({ length: count }, (_, at): PeerRecord => {
    const state = at < count - down ? 'up' : 'down';
    return { ...facts(`h${at + 1}`), number: (at + 1) as PeerNumber, state };
  });
  const members = peers.slice(0, count < 5 ? 3 : 5).map(({ number }) => number);
  const shards = [0, 1, 2].map((shard) => ({ shard, members }));
  return { level: 2, peers, shards, ...more } as ClusterMap;
}

describe('a volume shard', () => {
  it('is added for every second peer, on those with the fewest', () => {
    expect(nextShardChange(mapOf(4))).toBeUndefined();
    expect(nextShardChange(mapOf(8))).toEqual({ ...ADD, members: [6, 7, 8, 1, 2] });
  });

  it('is not added at feature level 1, with too few voters, or beside one that is opening', () => {
    const shards = mapOf(8).shards.map((one) => ({ ...one, isOpening: true as const }));
    for (const map of [mapOf(8, { level: 1 }), mapOf(5, {}, 1), mapOf(8, { shards })])
      expect(nextShardChange(map)).toBeUndefined();
    const command = { v: 1, id: 'a', time: '', change: ADD } as const;
    expect(() => checkRegistryCommand(command, () => 1)).toThrow(/needs feature level 2/);
  });

  it('gets the new volumes once it is open, and keeps its founders', () => {
    const bench = begun();
    const create = (name: string) =>
      bench.do({ op: 'create-volume', name, policy: {} }).volume?.shard;
    bench.do(ADD);
    expect(bench.try(ADD).ok).toBe(false);
    expect(['v1', 'v2', 'v3', 'v4'].map(create)).toEqual([1, 2, 1, 2]);
    bench.do({ op: 'open-shard', shard: ADD.shard });
    expect(['v5', 'v6', 'v7'].map(create)).toEqual([3, 3, 1]);
    bench.do({ op: 'register-peer', peer: facts('b'), serial: 'b1' });
    bench.do({ op: 'set-shard-members', shard: ADD.shard, members: [2 as PeerNumber] });
    expect(bench.map.shards[3]).toEqual({ shard: 3, members: [2], founders: [1] });
  });
});
