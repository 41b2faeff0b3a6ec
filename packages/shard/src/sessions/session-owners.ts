/** Keeps a client out of the sessions of other hosts, and from opening one under another host's name. */
import { hasEnded, ownerOfSession, type StateReader } from '@holdfast/metadata';
import { HoldfastError, type Operation, type SessionId } from '@holdfast/protocol';
import type { PeerIdentity } from '@holdfast/wire';
import { ownerName } from '../intent-log/service.ts';

type Opening = Extract<Operation, { op: 'open-session' }>;

/** The opening of a session, with what the caller's certificate says in place of what the caller says. */
export function openingBy(state: StateReader, caller: PeerIdentity, sent: Opening): Opening {
  const owner = ownerName(caller);
  if (caller.role !== 'client') return { ...sent, owner };
  const { origin, ...rest } = sent;
  const isOwnOrigin = origin !== undefined && !isOfAnother(state, caller, origin);
  return { ...rest, ...(isOwnOrigin && { origin }), host: caller.name, owner };
}

/** Whether a session is open, and a client would share it with another host if the caller used it. */
export function isOfAnother(state: StateReader, caller: PeerIdentity, session: SessionId): boolean {
  const owner = ownerOfSession(state, session);
  if (owner === undefined || owner === ownerName(caller)) return false;
  return caller.role === 'client' || owner.startsWith('client/');
}

/** Whether a client may send this session's calls: it is its own, or has ended, so that the shard refuses them anyway. */
export function mayUseSession(
  state: StateReader,
  client: PeerIdentity,
  session: SessionId,
): boolean {
  const owner = ownerOfSession(state, session);
  return owner === undefined ? hasEnded(state, session) : owner === ownerName(client);
}

/**
 * The refusal of a session that is not the caller's. It reads as if the session had ended, so that a mount whose host has
 * joined anew begins another one.
 */
export function refuseSession(state: StateReader, session: SessionId): HoldfastError {
  const isOpen = ownerOfSession(state, session) !== undefined;
  const message = isOpen ? 'the session was opened with another certificate' : undefined;
  return new HoldfastError('SESSION_EXPIRED', message, { detail: { hasEnded: isOpen } });
}
