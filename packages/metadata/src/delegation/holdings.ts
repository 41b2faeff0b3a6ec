/** Reports one session's delegations of a volume. */
import type { InodeNumber, SessionId, VolumeNumber } from '@holdfast/protocol';
import { sessionKey, volumeKey } from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { SESSION } from '../format/shard-records.ts';
import { presentTree } from '../snapshots/trees.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';

/** The delegations that a session has of one volume. */
export interface SessionHoldings {
  readonly volumeName: string;
  /** Its delegation of the whole volume. */
  readonly whole: 'none' | 'shared' | 'exclusive';
  /** The tops of its subtree delegations. */
  readonly directories: readonly InodeNumber[];
}

/**
 * A session's delegations of a volume; undefined if the session is not open or there is no such
 * volume.
 */
export function holdingsOfSession(
  state: StateReader,
  home: VolumeNumber,
  session: SessionId,
): SessionHoldings | undefined {
  const transaction = new Transaction(state);
  const volume = transaction.read(VOLUME, volumeKey(presentTree(transaction, home)));
  const record = transaction.read(SESSION, sessionKey(session));
  if (volume === undefined || record === undefined || record.ended) return undefined;
  const { ordinal } = record;
  const mode = volume.isExclusive ? 'exclusive' : 'shared';
  return {
    volumeName: volume.name,
    whole: volume.holders.includes(ordinal) ? mode : 'none',
    directories:
      volume.delegatedDirectories.find(({ holder }) => holder === ordinal)?.directories ?? [],
  };
}
