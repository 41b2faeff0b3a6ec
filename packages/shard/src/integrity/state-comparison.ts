/**
 * Replicas that applied the same entries have equal states. Each keeps the digests of some recent
 * states, and periodically compares them with the others'. The majority is right, and a replica
 * that differs is damaged. This finds what no check of the local disk can: a state that was already
 * wrong when it was written.
 */

import type { ShardHost } from '@holdfast/consensus';
import type { PeerNumber, ShardId } from '@holdfast/protocol';
import { type Peers, RPC } from '@holdfast/rpc';
import type { Rounds, Workers } from '@holdfast/runtime';
import { type DigestValue, sameDigest } from '@holdfast/state-store';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    digests: DigestsAnswer;
  }
}

/**
 * Log entries between kept digests, and how many are kept. Their product is how far replicas can be
 * apart and still be compared.
 */
const MARK_ENTRIES = 1024;
const MARKS_MAX = 16;
/** Milliseconds from one comparison to the next, and for a peer to answer. */
const COMPARE_MS = 60_000;
const ANSWER_MS_MAX = 5_000;

/** The digest of a state as of a log index. */
export type DigestMark = readonly [index: number, digest: DigestValue];

/** Digests of the states that a replica had. */
export class DigestMarks {
  #marks: DigestMark[] = [];

  /** Called for each applied entry. `digest` is evaluated only if it is to be kept. */
  applied(index: number, digest: () => DigestValue): void {
    if (index % MARK_ENTRIES !== 0) return;
    this.#marks.push([index, digest()]);
    if (this.#marks.length > MARKS_MAX) this.#marks.shift();
  }

  all(): readonly DigestMark[] {
    return this.#marks;
  }

  clear(): void {
    this.#marks = [];
  }
}

/**
 * The log index at which this replica differs from a majority of all `voters`. Undefined if there
 * is none, or no majority can be found.
 */
export function outvotedAt(
  mine: readonly DigestMark[],
  others: readonly (readonly DigestMark[])[],
  voters: number,
): number | undefined {
  for (const [index, digest] of mine) {
    const there = others.flatMap((marks) => marks.filter((mark) => mark[0] === index).slice(0, 1));
    for (const [, candidate] of there) {
      const votes = there.filter((mark) => sameDigest(mark[1], candidate)).length;
      if (votes * 2 > voters && !sameDigest(candidate, digest)) return index;
    }
  }
  return undefined;
}

/** What a peer answers: the digests of each of its shards. */
export type DigestsAnswer = readonly (readonly [ShardId, readonly DigestMark[]])[];

/** What {@link compareStates} works with. */
export interface ComparisonOptions {
  readonly self: PeerNumber;
  readonly raft: Pick<ShardHost, 'status'>;
  readonly peers: Peers;
  readonly digests: () => DigestsAnswer;
  /** Called when a majority of the voters has a different state than this peer. */
  readonly onOutvoted: (shard: ShardId, index: number) => void;
  readonly workers: Workers;
}

/** Compares periodically, until the answer is stopped. */
export function compareStates(options: ComparisonOptions): Rounds {
  const rounds = options.workers.add('state-comparison', COMPARE_MS, (signal) =>
    compareOnce(options, signal).then(() => COMPARE_MS),
  );
  rounds.start(COMPARE_MS);
  return rounds;
}

async function compareOnce(options: ComparisonOptions, signal: AbortSignal): Promise<void> {
  const { self, raft, digests, onOutvoted } = options;
  const votersOf = (shard: ShardId): readonly number[] =>
    raft.status(shard)?.membership.voters ?? [];
  const others = new Set(digests().flatMap(([shard]) => votersOf(shard)));
  others.delete(self);
  const answers = await Promise.all(
    [...others].map(async (peer) => new Map(await ask(options, peer as PeerNumber))),
  );
  if (signal.aborted) return;
  for (const [shard, mine] of digests()) {
    const theirs = answers.map((answer) => answer.get(shard) ?? []);
    const index = outvotedAt(mine, theirs, votersOf(shard).length);
    if (index !== undefined) onOutvoted(shard, index);
  }
}

async function ask({ peers }: ComparisonOptions, peer: PeerNumber): Promise<DigestsAnswer> {
  try {
    return await peers.to(peer).call(RPC.digests, {}, { deadlineMs: ANSWER_MS_MAX });
  } catch {
    return []; // it is asked again
  }
}
