/** Asks every replica of a shard about chunks, so that nothing is deleted on the word of one. */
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
  /** Index of the log that the replica must have applied; 0: it must lead, and have applied all. */
  readonly applied: number;
  /** Chunks that it may know; at most LIMITS.knownChunksMax. */
  readonly chunks: readonly ChunkId[];
  /** Chunks that it may have given up. */
  readonly freed: readonly FreedPlace[];
}

/** The answer to a {@link ReplicaQuestion}. */
export interface ReplicaWord {
  /** Whose it is. */
  readonly peer: PeerNumber;
  /** What the replica had applied at least. */
  readonly applied: number;
  /** Of the shard, as the replica knows them. */
  readonly voters: readonly PeerNumber[];
  readonly chunks: ViewAnswers['known-chunks'];
  /** Places of the chunks that it has given up. */
  readonly freed: readonly number[];
  /** Seconds since the epoch by its peer's clock; older versions do not say. */
  readonly second?: number;
}

/** Asks a replica on a peer; 0: the one that leads. Throws an outage. */
export type AskReplica = (peer: PeerNumber | 0, question: ReplicaQuestion) => Promise<ReplicaWord>;

/** What is asked of all replicas of a shard. */
export type AgreementQuestion = Omit<ReplicaQuestion, 'applied'>;

/**
 * Asks the leader of a shard, then its other voters, which answer from the same or a later state. Throws
 * NO_QUORUM when fewer than `needed` answer; a majority has at least one replica that is sound, however
 * damaged another one is.
 */
export async function askReplicas(
  ask: AskReplica,
  question: AgreementQuestion,
  needed: 'majority' | 'all',
): Promise<readonly ReplicaWord[]> {
  // Who asks may know more of these chunks, which a peer's door would refuse.
  const freed = question.freed.map(({ place, chunk }) => ({ place, chunk }));
  const first = await ask(0, { ...question, freed, applied: 0 });
  const { peer, voters } = first;
  // A shard that never had a command is at 0, which would ask for the leader. Its log has the leader's first entry.
  const applied = Math.max(1, first.applied);
  const others = voters.filter((voter) => voter !== peer);
  const answers = await Promise.allSettled(
    others.map(async (voter) => ask(voter, { ...question, freed, applied })),
  );
  const words = [first];
  for (const answer of answers) if (answer.status === 'fulfilled') words.push(answer.value);
  const count = needed === 'all' ? voters.length : Math.floor(voters.length / 2) + 1;
  if (words.length >= count) return words;
  const { shard } = question;
  throw new HoldfastError(
    'NO_QUORUM',
    `${words.length} of ${voters.length} replicas of shard ${shard} answer, and ${count} have to agree`,
    { detail: { shard } },
  );
}

/** What any replica knows counts as known, what any shows as in use; fenced is what all fence. */
export function knownToAny(words: readonly ReplicaWord[]): ViewAnswers['known-chunks'] {
  return {
    known: [...new Set(words.flatMap(({ chunks }) => chunks.known))],
    inUse: [...new Set(words.flatMap(({ chunks }) => chunks.inUse))],
    fencedBefore: Math.min(...words.map(({ chunks }) => chunks.fencedBefore)),
  };
}

/** Places of chunks that every replica which answered has given up. */
export function freedByAll(words: readonly ReplicaWord[]): ReadonlySet<number> {
  const [first, ...others] = words.map(({ freed }) => new Set(freed));
  return new Set([...(first ?? [])].filter((place) => others.every((other) => other.has(place))));
}
