/** Calls the leader of a Raft group, and finds the new one when it has changed. */
import { HoldfastError, type PeerNumber } from '@holdfast/protocol';
import type { BoundedWait } from './bounded-wait.ts';

/** Tries after which a hint is not followed: two peers may name each other. */
const ROUND = 4;

/** Where {@link followLeader} looks for a leader. */
export interface LeaderSearch {
  /** Who leads, as far as known; 0 when nobody is known. */
  readonly leader: () => PeerNumber | 0;
  /** Who may lead; asked in turn when nobody is known, or the known one does not answer. */
  readonly members: () => readonly PeerNumber[];
  readonly wait: BoundedWait;
  /** Whether a later try may end better. Default: outages, and commands that are safe to repeat. */
  readonly isPassing?: (error: HoldfastError) => boolean;
  /** Told of each failure before the next try. `isRoundOver`: all that is known may be out of date. */
  readonly onFailure?: (
    error: HoldfastError,
    o: { readonly asked: PeerNumber | undefined; readonly isRoundOver: boolean },
  ) => Promise<void> | void;
  /** What is thrown when the wait is over, made of the last failure. */
  readonly atLast?: (error: HoldfastError) => HoldfastError;
}

/**
 * The leader's answer to `ask`. Follows the hints of those that do not lead, and waits out elections. Throws
 * refusals at once, an outage when the wait is over, the wait's own error when it is interrupted.
 */
export async function followLeader<T>(
  search: LeaderSearch,
  ask: (leader: PeerNumber) => Promise<T>,
): Promise<T> {
  const { wait, isPassing = mayEndBetter, atLast = (error) => error } = search;
  let hint: PeerNumber | 0 = 0;
  for (let attempt = 0; ; attempt++) {
    const asked: PeerNumber | undefined = hint === 0 ? candidate(search, attempt) : hint;
    try {
      if (asked === undefined) throw new HoldfastError('NO_QUORUM', 'no member is known');
      return await ask(asked);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      // A try that was interrupted may still take effect: the wait says what its interruption is called.
      if (error.code === 'EINTR') wait.check(error);
      if (!isPassing(error)) throw error;
      const isRoundOver = attempt % ROUND === ROUND - 1;
      await search.onFailure?.(error, { asked, isRoundOver });
      const named = error.code === 'NOT_LEADER' ? Number(error.detail['leader'] ?? 0) : 0;
      hint = named === asked || isRoundOver ? 0 : (named as PeerNumber | 0);
      if (hint !== 0) wait.check(atLast(error));
      else await wait.pause(atLast(error));
    }
  }
}

function mayEndBetter({ kind, code, detail }: HoldfastError): boolean {
  // A member that was recovered without the caller speaks only for itself: the others may still be a majority.
  const isApart = code === 'FORBIDDEN' && 'cluster' in detail;
  return kind === 'outage' || code === 'UNKNOWN_OUTCOME' || isApart;
}

function candidate(search: LeaderSearch, attempt: number): PeerNumber | undefined {
  const known = search.leader();
  if (known !== 0 && attempt % 2 === 0) return known;
  const members = search.members();
  return members[attempt % Math.max(1, members.length)] ?? (known || undefined);
}
