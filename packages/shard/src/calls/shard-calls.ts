/** Calls the leader of a volume shard, from any peer. */
import type { ShardHost } from '@holdfast/consensus';
import { checkOperation, checkView } from '@holdfast/metadata';
import {
  type ChunkId,
  isChunkId,
  LIMITS,
  membersOf,
  type Operation,
  type OperationAnswer,
  type PeerNumber,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { type Peers, RPC, type RpcAnswer, type RpcServer } from '@holdfast/rpc';
import { BoundedWait, followLeader, type LeaderSearch } from '@holdfast/runtime';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import type { AskReplica, ReplicaQuestion, ReplicaReply } from '../gc/replica-answers.ts';
import type { MapCache } from '../system/map-cache.ts';
import { CircuitBreaker } from './circuit-breaker.ts';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    replica: ReplicaReply;
  }
}

/** Milliseconds for all tries: of what no host can hold up, and of what may wait until a holder's time is over. */
const WAIT_MS = 15_000;
const RECALL_WAIT_MS = LIMITS.operationWaitMs;
/** Milliseconds for one try. */
const TRY_MS = 5_000;
/** A look may have to read much. */
const LOOK_TRY_MS = 15_000;
/** For a replica to apply what the leader has, and to look. */
const REPLICA_MS = 10_000;

const BRIEFLY = z.strictObject({ isBrief: z.boolean().default(false) });
const PLACE = z.strictObject({
  shard: z.int().min(1).max(65_534) as unknown as z.ZodType<ShardId>,
  volume: z.int().min(0).max(LIMITS.volumesMax) as unknown as z.ZodType<VolumeNumber>,
});
const TIME_NS = z
  .bigint()
  .min(0n)
  .max(2n ** 63n - 1n);
// Operations and views are checked by the functions that also check them where they are applied.
const RUN = PLACE.extend({
  operation: z.custom<Operation>(),
  timeNs: TIME_NS.optional(),
});
const PAUSE_STEP = z.union([
  z.strictObject({ step: z.enum(['prepare', 'hold', 'finish']), operation: z.custom<Operation>() }),
  z.strictObject({ step: z.literal('cancel') }),
]);
const PAUSE = PLACE.extend({ timeNs: TIME_NS, to: PAUSE_STEP });
const LOOK = PLACE.extend({ view: z.custom<View>() });
const CHUNK = z.custom<ChunkId>(isChunkId, 'a chunk has an id of 32 hexadecimal digits');
const REPLICA = PLACE.pick({ shard: true }).extend({
  applied: z.int().min(0),
  chunks: z.array(CHUNK).max(LIMITS.knownChunksMax),
  freed: z
    .array(z.strictObject({ place: z.int().min(1), chunk: CHUNK }))
    .max(LIMITS.knownChunksMax),
});

/** An operation of the cluster's own in one volume's shard. `timeNs`: its 'now'; the leader's clock when absent. */
export type RunRequest = z.infer<typeof RUN>;

/** A linearizable look of the cluster's own at one volume. */
export type QueryRequest = z.infer<typeof LOOK>;

/**
 * Runs an operation in a volume's shard, wherever that is led. `timeNs`: its 'now' (nanoseconds since
 * the epoch), the same in every try; else each try's own. Throws the shard's refusal, or an outage.
 */
export type RunInShard = (
  shard: ShardId,
  volume: VolumeNumber,
  operation: Operation,
  timeNs?: bigint,
) => Promise<OperationAnswer>;

/** See VolumeService.pause. Since feature level 3. */
export type PauseStep = z.infer<typeof PAUSE_STEP>;

/** One step of the pause of one volume. */
export type PauseRequest = z.infer<typeof PAUSE>;

/** Takes a step of a pause, wherever the shard is led. Throws as VolumeService.pause, or an outage. */
export type PauseInShard = (
  shard: ShardId,
  volume: VolumeNumber,
  timeNs: bigint,
  to: PauseStep,
) => Promise<OperationAnswer>;

/** Looks at a volume, wherever its shard is led. Throws the view's refusals, or an outage. */
export type QueryShard = <V extends View>(
  shard: ShardId,
  volume: VolumeNumber,
  view: V,
) => Promise<ViewAnswers[V['view']]>;

/** Runs an operation in a shard that this peer leads. Throws the shard's refusal, NOT_LEADER, an outage. */
export type RunHere = (request: RunRequest, signal?: AbortSignal) => Promise<OperationAnswer>;

/** Looks at a volume of a shard that this peer leads. Throws the view's refusals, NOT_LEADER, an outage. */
export type QueryHere = (
  request: QueryRequest,
  signal?: AbortSignal,
) => Promise<ViewAnswers[View['view']]>;

/** What a peer does for others in the shards that it leads. */
export interface ShardCalls {
  readonly run: RunHere;
  readonly look: QueryHere;
  readonly pause: (request: PauseRequest, signal?: AbortSignal) => Promise<OperationAnswer>;
  /** What the replica here says by itself; see VolumeShards. */
  readonly replica: (question: ReplicaQuestion, signal: AbortSignal) => Promise<ReplicaReply>;
}

/** What {@link shardRunner} and {@link shardQuerier} work with. */
export interface ShardCallerOptions {
  readonly self: PeerNumber;
  readonly raft: Pick<ShardHost, 'leaderOf'>;
  readonly here: ShardCalls;
  readonly map: MapCache;
  readonly peers: Peers;
  /** This peer stops: nobody waits any longer. */
  readonly stopping: AbortSignal;
}

/** Adds the calls to the server. Peers only: the first acts in the cluster's own name. */
export function serveShards(
  server: RpcServer,
  calls: ShardCalls,
  status: (how: { readonly isBrief: boolean }) => Promise<RpcAnswer<typeof RPC.shards>>,
): void {
  server.handle(RPC.shards, ['node'], shapeOf(BRIEFLY), ({ request }) => status(request));
  server.handle(RPC.run, ['node'], shapeOf(RUN), ({ request }) => {
    checkOperation(request.operation);
    return calls.run(request);
  });
  server.handle(RPC.look, ['node'], shapeOf(LOOK), ({ request }) => {
    checkView(request.view);
    return calls.look(request);
  });
  server.handle(RPC.pause, ['node'], shapeOf(PAUSE), ({ request }) => {
    if (request.to.step !== 'cancel') checkOperation(request.to.operation);
    return calls.pause(request);
  });
  server.handle(RPC.replica, ['node'], shapeOf(REPLICA), ({ request }) =>
    calls.replica(request, AbortSignal.timeout(REPLICA_MS)),
  );
}

/** Runs operations wherever their shard is led. They must be repeatable: a try may have taken effect unseen. */
export function shardRunner(options: ShardCallerOptions): RunInShard {
  return (shard, volume, operation, timeNs) => {
    const request = { shard, volume, operation, ...(timeNs !== undefined && { timeNs }) };
    return withLeader(options, request, {
      here: options.here.run,
      path: RPC.run,
      tryMs: TRY_MS,
      waitMs: RECALL_WAIT_MS,
    });
  };
}

/** Pauses volumes wherever their shard is led. */
export function shardPauser(options: ShardCallerOptions): PauseInShard {
  return (shard, volume, timeNs, to) =>
    withLeader(
      options,
      { shard, volume, timeNs, to },
      { here: options.here.pause, path: RPC.pause, tryMs: TRY_MS, waitMs: RECALL_WAIT_MS },
    );
}

/** Looks at volumes wherever their shard is led. */
export function shardQuerier(options: ShardCallerOptions): QueryShard {
  return <V extends View>(shard: ShardId, volume: VolumeNumber, view: V) => {
    return withLeader(
      options,
      { shard, volume, view },
      {
        here: options.here.look,
        path: RPC.look,
        tryMs: LOOK_TRY_MS,
        // Nobody holds a snapshot.
        waitMs: view.at === undefined ? RECALL_WAIT_MS : WAIT_MS,
      },
    ) as Promise<ViewAnswers[V['view']]>;
  };
}

/** Asks single replicas, wherever they are. */
export function replicaAsker(options: ShardCallerOptions): AskReplica {
  const { self, here, peers, stopping } = options;
  const breaker = new CircuitBreaker();
  const atOnce = (question: ReplicaQuestion): Promise<ReplicaReply> =>
    here.replica(question, AbortSignal.any([stopping, AbortSignal.timeout(REPLICA_MS)]));
  return (peer, question) => {
    if (peer === 0) {
      const call = { here: atOnce, path: RPC.replica, tryMs: REPLICA_MS, waitMs: WAIT_MS };
      return withLeader(options, question, call);
    }
    if (peer === self) return atOnce(question);
    const how = { deadlineMs: REPLICA_MS, signal: stopping };
    return breaker.call(peer, () => peers.to(peer).call(RPC.replica, question, how));
  };
}

/** Makes a call on the leader of a shard, here or by gRPC. Throws what it throws, or an outage after `waitMs`. */
export function withLeader<Request extends { readonly shard: ShardId }, Path extends string>(
  options: ShardCallerOptions,
  request: Request,
  call: {
    readonly here: (request: Request, signal?: AbortSignal) => Promise<RpcAnswer<Path>>;
    readonly path: Path;
    readonly tryMs: number;
    readonly waitMs: number;
  },
): Promise<RpcAnswer<Path>> {
  const { self, raft, map, peers, stopping } = options;
  const search: LeaderSearch = {
    leader: () => raft.leaderOf(request.shard),
    members: () => membersOf(map.current, request.shard),
    wait: new BoundedWait(call.waitMs, stopping, 'SHUTTING_DOWN'),
  };
  return followLeader(search, (leader) =>
    leader === self
      ? call.here(request, stopping)
      : peers.to(leader).call(call.path, request, {
          deadlineMs: call.tryMs,
          signal: stopping,
        }),
  );
}
