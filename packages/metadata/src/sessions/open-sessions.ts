/** Reports which sessions are open, and where their intent logs are. */
import type { Command, CommandResult, PeerNumber, SessionId } from '@holdfast/protocol';
import type { InVolume } from '../context.ts';
import { answerKey, liveSessionsKey, ordinalKey, sessionKey } from '../format/keys.ts';
import { ANSWER, LIVE_SESSIONS, SESSION, SESSION_ID } from '../format/shard-records.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';

/** Whether the session of this ordinal is open. */
export function isOpen({ transaction }: InVolume, ordinal: number): boolean {
  return transaction.read(SESSION_ID, ordinalKey(ordinal)) !== undefined;
}

/** The intent logs of a session: the peers that have them, and their epoch (0: none). */
export function intentLogsOf(
  state: StateReader,
  session: SessionId,
): { readonly peers: readonly PeerNumber[]; readonly epoch: number } {
  const record = new Transaction(state).read(SESSION, sessionKey(session));
  return { peers: record?.intentPeers ?? [], epoch: record?.intentEpoch ?? 0 };
}

/** The host of a session; '' when it is not known any more. */
export function hostOfSession(state: StateReader, session: SessionId): string {
  return new Transaction(state).read(SESSION, sessionKey(session))?.host ?? '';
}

/** The certificate that opened a session (see 'open-session'); undefined when the session is not open. */
export function ownerOfSession(state: StateReader, session: SessionId): string | undefined {
  const record = new Transaction(state).read(SESSION, sessionKey(session));
  return record?.ended === false ? record.owner : undefined;
}

/** The certificate that opened each of the open sessions. */
export function ownersOfSessions(state: StateReader): string[] {
  const transaction = new Transaction(state);
  const ordinals = transaction.read(LIVE_SESSIONS, liveSessionsKey())?.ordinals ?? [];
  return ordinals.map((ordinal) => {
    const id = transaction.read(SESSION_ID, ordinalKey(ordinal));
    return (id && transaction.read(SESSION, sessionKey(id.session))?.owner) ?? '';
  });
}

/** Whether a session has ended: it never comes back. */
export function hasEnded(state: StateReader, session: SessionId): boolean {
  return new Transaction(state).read(SESSION, sessionKey(session))?.ended === true;
}

/**
 * Whether the state includes a command that an open session has seen succeed. A batch of which only
 * a part was replayed from an intent log does not count.
 */
export function includesCommand(state: StateReader, session: SessionId, sequence: number): boolean {
  const transaction = new Transaction(state);
  // Such a claim is made by a later command, and a log has no holes.
  if (sequence < (transaction.read(SESSION, sessionKey(session))?.answeredBelow ?? 0)) return true;
  return transaction.read(ANSWER, answerKey(session, sequence))?.result.ok === true;
}

/**
 * The stored answer to a retried batch that has already taken effect. The retry needs no log entry.
 * Otherwise a shard that is slower than its clients' timeout would fill up with retries and answer
 * none of them in time.
 */
export function repeatedBatch(state: StateReader, command: Command): CommandResult | undefined {
  const { operation, session, sequence } = command;
  if (operation.op !== 'batch') return undefined;
  const transaction = new Transaction(state);
  const record = transaction.read(SESSION, sessionKey(session));
  if (record === undefined || record.ended === true || !record.kept.includes(sequence))
    return undefined;
  const result = transaction.read(ANSWER, answerKey(session, sequence))?.result;
  return result?.ok === true ? result : undefined;
}
