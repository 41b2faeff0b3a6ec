import {
  LIMITS,
  makeChunkId,
  type PartitionId,
  type PeerNumber,
  ROOT_INODE,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { Peers, RpcServer } from '@holdfast/rpc';
import { createAuthority } from '@holdfast/rpc/certificates';
import { CLUSTER_ID, certificateFor } from '@holdfast/rpc/testing/certificate-for';
import { withDeadline } from '@holdfast/runtime';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { askReplicas, type ReplicaQuestion, type ReplicaReply } from '../gc/replica-answers.ts';
import type { MapCache } from '../system/map-cache.ts';
import {
  replicaAsker,
  type ShardCallerOptions,
  type ShardCalls,
  serveShards,
  shardQuerier,
  shardRunner,
} from './shard-calls.ts';

const [SELF, OTHER] = [1, 2] as [PeerNumber, PeerNumber];
const CHUNK = makeChunkId(5 as PartitionId, '0123456789ab', 1);

it('asks a replica on another peer what the search for chunks to delete asks', async () => {
  const authority = await createAuthority(CLUSTER_ID, Date.now());
  const common = { clusterId: CLUSTER_ID, isRevoked: () => false, host: '127.0.0.1', port: 0 };
  const server = new RpcServer({ ...common, tls: await certificateFor(authority, OTHER) });
  const asked: ReplicaQuestion[] = [];
  const callsOf = (peer: PeerNumber): ShardCalls => ({
    pause: () => Promise.resolve({}),
    run: () => Promise.reject(new RangeError()),
    look: () => Promise.reject(new RangeError()),
    replica: async (question): Promise<ReplicaReply> => {
      asked.push(question);
      const chunks = { known: [], inUse: [], gcWatermark: 0 };
      const freed = question.freed.map(({ place }) => place);
      return { peer, applied: 7, voters: [SELF, OTHER], chunks, freed, second: 0 };
    },
  });
  serveShards(server, callsOf(OTHER), () => Promise.resolve({}));
  const { port } = await server.listen();
  const peers = new Peers({
    clusterId: CLUSTER_ID,
    tls: await certificateFor(authority, SELF),
    addressOf: () => `127.0.0.1:${port}`,
  });
  const ask = replicaAsker({
    self: SELF,
    raft: { leaderOf: () => SELF },
    here: callsOf(SELF),
    map: {} as MapCache,
    peers,
    stopping: new AbortController().signal,
  });
  // As the leader's housekeeping knows it, with more than others need to know.
  const freed = [{ place: 5, chunk: CHUNK, volume: 3, length: 10, timeNs: 1n }];
  const words = await askReplicas(ask, { shard: 1 as ShardId, chunks: [], freed }, 'all');
  expect(words.map((word) => word.freed)).toEqual([[5], [5]]);
  expect(asked[1]).toMatchObject({ applied: 7, freed: [{ place: 5, chunk: CHUNK }] });
  peers.close();
  server.cut();
});

describe('a call that waits at the leader of a shard on another peer', () => {
  const [SHARD, VOLUME] = [1 as ShardId, 1 as VolumeNumber];
  const TRASH = { op: 'trash-volume', force: true, revision: 1 } as const;
  const LOOK = { view: 'lookup', parent: ROOT_INODE, name: 'f' } as const;
  const map = { current: { shards: [{ shard: SHARD, members: [OTHER] }] } } as unknown as MapCache;
  const caller = (peers: Peers, stopping = new AbortController().signal): ShardCallerOptions => {
    return {
      self: SELF,
      raft: { leaderOf: () => OTHER },
      here: {} as ShardCalls,
      map,
      peers,
      stopping,
    };
  };

  it.each([
    ['an operation', (options: ShardCallerOptions) => shardRunner(options)(SHARD, VOLUME, TRASH)],
    ['a look', (options: ShardCallerOptions) => shardQuerier(options)(SHARD, VOLUME, LOOK)],
  ])('outlasts a holder whose mount daemon does not come back: %s', async (_, ask) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const returned = new Promise((done) =>
      setTimeout(done, LIMITS.exclusiveReturnMs + 2_000, 'ok'),
    );
    const call = (_path: string, _request: unknown, { deadlineMs }: { deadlineMs: number }) =>
      withDeadline('the leader', deadlineMs, () => returned);
    const answer = ask(caller({ to: () => ({ call }) } as unknown as Peers)).catch(String);
    await vi.advanceTimersByTimeAsync(LIMITS.operationWaitMs);
    expect(await answer).toBe('ok');
  });

  it('is not taken for refused when this peer stops: it may still take effect', async () => {
    const authority = await createAuthority(CLUSTER_ID, Date.now());
    const common = { clusterId: CLUSTER_ID, isRevoked: () => false, host: '127.0.0.1', port: 0 };
    const server = new RpcServer({ ...common, tls: await certificateFor(authority, OTHER) });
    onTestFinished(() => server.cut());
    const stop = new AbortController();
    const wait = (): Promise<never> => new Promise(() => stop.abort());
    serveShards(server, { run: wait, look: wait, pause: wait, replica: wait }, wait);
    const { port } = await server.listen();
    const tls = await certificateFor(authority, SELF);
    const peers = new Peers({ clusterId: CLUSTER_ID, tls, addressOf: () => `127.0.0.1:${port}` });
    onTestFinished(() => peers.close());
    const run = shardRunner(caller(peers, stop.signal));
    await expect(run(SHARD, VOLUME, TRASH)).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  });
});
