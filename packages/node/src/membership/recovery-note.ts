/** What a peer stores of a recovery. The same is sent to it by the peer that leads the recovery. */
import type { PeerNumber, PeerRecord, ShardId } from '@holdfast/protocol';
import { z } from 'zod';

const PEER = z.int().min(1) as unknown as z.ZodType<PeerNumber>;
const PEERS = z.array(PEER).min(1).readonly();

/** See ClusterIncarnation. */
export const CLUSTER_INCARNATION = z.strictObject({
  incarnation: z.int().min(1),
  survivors: PEERS,
  firstPeer: PEER,
});

const PEER_RECORD = z.object({
  number: PEER,
  name: z.string(),
  grpcAddress: z.string(),
  wireAddress: z.string(),
  adminAddress: z.string(),
  discoveryAddress: z.string(),
  zone: z.string(),
  weight: z.number().min(0),
  state: z.enum(['up', 'down', 'draining', 'out']),
  incarnation: z.string(),
  isWitness: z.literal(true).exactOptional(),
}) satisfies z.ZodType<PeerRecord>;

const SHARD_PLAN = z.strictObject({
  shard: z.int().min(0) as unknown as z.ZodType<ShardId>,
  /** The voters from now on. */
  members: PEERS,
  /** The peer whose log goes on. Absent if the survivors are a quorum of the shard anyway. */
  source: PEER.optional(),
  /** Peers with a log but no state. Their logs may contradict the source's, and are dropped. */
  discard: z.array(PEER).readonly().optional(),
});

const PLAN = z.strictObject({
  /** ISO 8601. */
  at: z.iso.datetime(),
  /** The term in which the new voters are appended to the logs. */
  term: z.int().min(1),
  shards: z.array(SHARD_PLAN).readonly(),
  /** The survivors, with the serials of their certificates. */
  peers: z.array(z.strictObject({ record: PEER_RECORD, serial: z.string() })).readonly(),
});

/** Grows in three steps: the incarnation, the plan, and that the plan is applied. */
export const RECOVERY_NOTE = z.strictObject({
  cluster: CLUSTER_INCARNATION,
  plan: PLAN.optional(),
  isApplied: z.boolean().optional(),
});

/** See {@link RECOVERY_NOTE}. */
export type RecoveryNote = z.infer<typeof RECOVERY_NOTE>;

/** How the survivors become a cluster. */
export type RecoveryPlan = z.infer<typeof PLAN>;

/** The part of a plan for one shard. */
export type ShardPlan = z.infer<typeof SHARD_PLAN>;
