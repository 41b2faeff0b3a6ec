/** Gives a shard other voters without asking the old ones. Only a recovery may do this. */
import type { PeerNumber, ShardId } from '@holdfast/protocol';
import { EMPTY_MEMBERSHIP, type Entry, encodeMembership, membershipOf } from '@holdfast/raft';
import type { Wal } from './wal.ts';

/** What {@link forceVoters} adds to a log. */
export interface ForcedVoters {
  /** They include this peer. */
  readonly voters: readonly PeerNumber[];
  /** Above the term of every surviving replica. */
  readonly term: number;
  /** A command to be applied before any that is proposed afterwards. */
  readonly command?: Uint8Array | undefined;
}

/**
 * Appends a membership to this peer's log, as if a leader of `term` had sent it, and makes the log if
 * there is none. The shard must not be open. The other voters change nothing: this log is now ahead of
 * theirs, so they elect this peer and take its entries, including those that were not known to be
 * committed. Durable when it resolves; a second call has no effect.
 *
 * It is safe only on the most advanced replica, and while all that are not `voters` are refused.
 */
export async function forceVoters(
  wal: Wal,
  shard: ShardId,
  { voters, term, command }: ForcedVoters,
): Promise<void> {
  const log = wal.groups.get(shard) ?? (await wal.create(shard, EMPTY_MEMBERSHIP));
  const last = log.lastIndex();
  if (Number(log.term(last)) >= term) return;
  const data = encodeMembership(membershipOf(voters));
  // The command comes first: a log that has the new voters must have it too.
  const entries: Entry[] = [
    ...(command === undefined ? [] : [{ kind: 'normal', data: command } as const]),
    { kind: 'membership', data } as const,
  ].map((entry, at) => ({ ...entry, term, index: last + 1 + at }));
  const hardState = { term, vote: 0, commit: log.hardState.commit };
  await wal.append({ group: shard, entries, hardState, mustSync: true });
}
