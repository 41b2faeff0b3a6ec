/** Asks every replica of a shard about chunks, so that no single replica can cause a deletion. */
import type { FreedPlace } from '@holdfast/metadata';
import {
  type ChunkId,
  HoldfastError,
  type PeerNumber,
  type ShardId,
  type ViewAnswers,
} from '@holdfast/protocol';

/** Asks one replica, which answers from its own state. */
export interface ReplicaQuestion {
  readonly shard: ShardId;
  /** The log index that the replica must have applied. 0: it must be the up-to-date leader. */
  readonly applied: number;
  /** Asks which of these chunks it knows; at most LIMITS.knownChunksMax. */
  readonly chunks: readonly ChunkId[];
  /** Asks which of these chunks it has freed. */
  readonly freed: readonly FreedPlace[];
}

/** The answer to a {@link ReplicaQuestion}. */
export interface ReplicaReply {
  /** The peer that replied. */
  readonly peer: PeerNumber;
  /** The replica had applied the log at least up to this index. */
  readonly applied: number;
  /** The shard's voters, as the replica knows them. */
  readonly voters: readonly PeerNumber[];
  readonly chunks: ViewAnswers['known-chunks'];
  /** The places of the chunks that it has freed. */
  readonly freed: readonly number[];
  /** Unix seconds on the peer's clock. */
  readonly second: number;
}

/** Asks the replica on a peer, or the leader if `peer` is 0. Throws an outage. */
export type AskReplica = (peer: PeerNumber | 0, question: ReplicaQuestion) => Promise<ReplicaReply>;

/** What is asked of all replicas of a shard. */
export type AgreementQuestion = Omit<ReplicaQuestion, 'applied'>;

/**
 * Asks the leader of a shard, then its other voters, which reply from the same or a later state.
 * Throws NO_QUORUM if fewer than `needed` reply. A majority includes a sound replica, however
 * damaged another one is.
 */
export async function askReplicas(
  ask: AskReplica,
  question: AgreementQuestion,
  needed: 'majority' | 'all',
): Promise<readonly ReplicaReply[]> {
  // The caller's objects may have more fields, which a peer's input validation would refuse.
  const freed = question.freed.map(({ place, chunk }) => ({ place, chunk }));
  const first = await ask(0, { ...question, freed, applied: 0 });
  const { peer, voters } = first;
  // A shard that never had a command is at 0, which would mean "the leader". Index 1 is safe,
  // because the log always has the leader's first entry.
  const applied = Math.max(1, first.applied);
  const others = voters.filter((voter) => voter !== peer);
  const answers = await Promise.allSettled(
    others.map(async (voter) => ask(voter, { ...question, freed, applied })),
  );
  const replies = [first];
  for (const answer of answers) if (answer.status === 'fulfilled') replies.push(answer.value);
  const count = needed === 'all' ? voters.length : Math.floor(voters.length / 2) + 1;
  if (replies.length >= count) return replies;
  const { shard } = question;
  throw new HoldfastError(
    'NO_QUORUM',
    `${replies.length} of ${voters.length} replicas of shard ${shard} answer, and ${count} have to agree`,
    { detail: { shard } },
  );
}

/**
 * Merges replies: a chunk is known or in use if any replica says so. The lowest GC watermark wins.
 */
export function knownToAny(replies: readonly ReplicaReply[]): ViewAnswers['known-chunks'] {
  return {
    known: [...new Set(replies.flatMap(({ chunks }) => chunks.known))],
    inUse: [...new Set(replies.flatMap(({ chunks }) => chunks.inUse))],
    gcWatermark: Math.min(...replies.map(({ chunks }) => chunks.gcWatermark)),
  };
}

/** The places of the chunks that every replica which replied has freed. */
export function freedByAll(replies: readonly ReplicaReply[]): ReadonlySet<number> {
  const [first, ...others] = replies.map(({ freed }) => new Set(freed));
  return new Set([...(first ?? [])].filter((place) => others.every((other) => other.has(place))));
}
