/** Operations that begin and end sessions. */
import {
  HoldfastError,
  INTERNAL_SESSION,
  LIMITS,
  type Operation,
  type OperationAnswer,
  type SessionId,
} from '@holdfast/protocol';
import type { Context } from '../context.ts';
import {
  answerKey,
  endedRingKey,
  endedSessionKey,
  liveSessionsKey,
  ordinalKey,
  sessionKey,
} from '../format/keys.ts';
import {
  ANSWER,
  LIVE_SESSIONS,
  MARK,
  SESSION,
  SESSION_ID,
  type SessionRecord,
} from '../format/shard-records.ts';
import { dropHolders } from '../namespace/orphan-inodes.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';
import type { Transaction } from '../state/transaction.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** The open session of this id. SESSION_EXPIRED when it is unknown or has ended. */
export function openSessionOf(transaction: Transaction, session: SessionId): SessionRecord {
  const record = transaction.read(SESSION, sessionKey(session));
  if (record === undefined || record.ended) throw new HoldfastError('SESSION_EXPIRED');
  return record;
}

/** Begins a session; an open one is left as it is. OVERLOADED when there are too many. */
export function openSession(
  context: Context,
  { host, origin, boot = '', owner = '' }: Of<'open-session'>,
): OperationAnswer {
  const { transaction, session } = context;
  const known = transaction.read(SESSION, sessionKey(session));
  if (known?.ended === true) throw new HoldfastError('SESSION_EXPIRED');
  if (known !== undefined) return {};
  const ordinals = transaction.read(LIVE_SESSIONS, liveSessionsKey())?.ordinals ?? [];
  if (ordinals.length >= LIMITS.sessionsMax) {
    throw new HoldfastError('OVERLOADED', 'the shard has too many sessions');
  }
  const ordinal = countersOf(transaction).nextOrdinal;
  changeCounters(transaction, { nextOrdinal: ordinal + 1 });
  transaction.write(LIVE_SESSIONS, liveSessionsKey(), { ordinals: [...ordinals, ordinal] });
  transaction.write(SESSION_ID, ordinalKey(ordinal), { session });
  const first = origin === undefined || origin === session;
  const record = {
    ordinal,
    origin: first ? ordinal : (transaction.read(SESSION, sessionKey(origin))?.origin ?? 0),
    host,
    boot,
    owner,
    answeredBelow: 0,
    kept: [],
    process: 0,
    intentPeers: [],
    intentEpoch: 0,
    ended: false,
    isAway: false,
    isUpgrading: false,
  };
  transaction.write(SESSION, sessionKey(session), record);
  return {};
}

/**
 * Ends a session, if it is open. Its locks and delegations name its ordinal, so they are revoked at
 * once. Their records, and the orphans that it held, are cleaned up later in small steps.
 */
function endSession({ transaction, nowNs }: Context, session: SessionId): void {
  const record = transaction.read(SESSION, sessionKey(session));
  if (record === undefined || record.ended) return;
  for (const sequence of record.kept) transaction.remove(ANSWER, answerKey(session, sequence));
  const { ordinal } = record;
  const nothing = { ordinal: 0, answeredBelow: 0, kept: [], intentPeers: [], intentEpoch: 0 };
  const ended = { ...record, ...nothing, ended: true, isAway: false, isUpgrading: false };
  transaction.write(SESSION, sessionKey(session), ended);
  transaction.remove(SESSION_ID, ordinalKey(ordinal));
  const live = transaction.read(LIVE_SESSIONS, liveSessionsKey())?.ordinals ?? [];
  transaction.write(LIVE_SESSIONS, liveSessionsKey(), {
    ordinals: live.filter((other) => other !== ordinal),
  });
  transaction.write(MARK, endedSessionKey(ordinal), { timeNs: nowNs });
  rememberEnded(transaction, session);
}

/** Puts an ended session in the ring; the one that was longest in it is forgotten. */
function rememberEnded(transaction: Transaction, session: SessionId): void {
  const { endedSessions } = countersOf(transaction);
  const slot = endedRingKey(endedSessions % LIMITS.sessionsEndedMax);
  const oldest = transaction.read(SESSION_ID, slot);
  if (oldest !== undefined) transaction.remove(SESSION, sessionKey(oldest.session));
  transaction.write(SESSION_ID, slot, { session });
  changeCounters(transaction, { endedSessions: endedSessions + 1 });
}

/** Ends the sender's session. A retry succeeds too. */
export function closeSession(context: Context): OperationAnswer {
  endSession(context, context.session);
  return {};
}

/**
 * Ends a session that the leader has declared expired. Throws CONFLICT if it has intent logs that
 * were not replayed.
 */
export function expireSession(
  context: Context,
  { expired, intents = 0 }: Of<'expire-session'>,
): OperationAnswer {
  checkReplayed(context.transaction, expired, intents);
  endSession(context, expired);
  return {};
}

/**
 * Throws CONFLICT unless `epoch` is the epoch of the session's intent logs. Only then does replaying
 * those logs bring everything that it has synced into the shard.
 */
export function checkReplayed(transaction: Transaction, session: SessionId, epoch: number): void {
  const kept = transaction.read(SESSION, sessionKey(session))?.intentEpoch ?? 0;
  if (kept !== epoch)
    throw new HoldfastError('CONFLICT', 'the session has other intent logs than were replayed');
}

/** Notes where the session's intent logs are. */
export function keepIntents(
  context: Context,
  { peers, epoch }: Of<'keep-intents'>,
): OperationAnswer {
  const { transaction, session } = context;
  const record = openSessionOf(transaction, session);
  transaction.write(SESSION, sessionKey(session), {
    ...record,
    intentPeers: peers,
    intentEpoch: epoch,
  });
  return {};
}

/**
 * Records whether a session's process is away, for the next leader. Has no effect if the session
 * has ended.
 */
export function noteAbsence(
  { transaction }: Context,
  { of, isAway, isUpgrading = false }: Of<'note-absence'>,
): OperationAnswer {
  const record = transaction.read(SESSION, sessionKey(of));
  if (record?.ended === false)
    transaction.write(SESSION, sessionKey(of), { ...record, isAway, isUpgrading });
  return {};
}

/** Notes that the session has closed these inodes. Those that are not orphans are ignored. */
export function releaseOrphans(
  context: Context,
  { inos, of }: Of<'release-orphans'>,
): OperationAnswer {
  if (of !== undefined && context.session !== INTERNAL_SESSION)
    throw new HoldfastError('FORBIDDEN', 'only the leader of the shard does this');
  const holder = of === undefined ? context : openSessionOf(context.transaction, of);
  for (const ino of inos) dropHolders(context, ino, (ordinal) => ordinal === holder.ordinal);
  return {};
}
