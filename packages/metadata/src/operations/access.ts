/** Operations on who may use a volume: see single-host.ts. */

import { HoldfastError, type Operation, type OperationAnswer } from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { returnDirectories } from '../delegation/delegated-directories.ts';
import { liveSessionsKey } from '../format/keys.ts';
import { LIVE_SESSIONS } from '../format/shard-records.ts';
import { FOR_MANY_HOSTS } from '../format/use-record.ts';
import {
  areNamesakes,
  displaceOthers,
  enter,
  type HostSession,
  hostOf,
  isFromBeforeBoot,
  openAmong,
  refuseBesideAlone,
  refuseBesideOthers,
} from '../sessions/single-host.ts';
import { setStandby } from './seal.ts';
import { returnDelegation } from './volumes.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/**
 * The most hosts whose last detach is kept. The record is written with most changes, and a late
 * attach is only seconds late.
 */
const DETACHED_MAX = 4;

/** See 'set-access'. The functions below are likewise documented at their operations. */
export function setAccess(
  context: Context,
  { access, attached, keptBy, isStandby, revision = 0 }: Of<'set-access'>,
): OperationAnswer {
  const isSingle = access === 'single';
  // Check this even for a late command: the caller takes success as permission to change the
  // registry.
  if (!isSingle) refuseBesideAlone(context);
  if (revision < volumeOf(context).accessRevision) return {};
  if (isStandby !== undefined) setStandby(context, isStandby);
  // The shard may have missed a detach, or have got it before its attach.
  const still = volumeOf(context).attached.filter((host) => attached.includes(host));
  changeVolume(context, { accessRevision: revision, attached: still });
  if (volumeOf(context).isSingle === isSingle) return {};
  if (!isSingle) {
    changeVolume(context, FOR_MANY_HOSTS);
    return {};
  }
  const users = usersLeft(context, keptBy ?? attached[0]);
  // The shard does not know who has files open, but nobody can in an empty volume, such as a new
  // one.
  const isUnused = volumeOf(context).usedInodes === 1 && attached.length === 0;
  const earlier = (isUnused ? [] : allSessions(context))
    .map(({ ordinal }) => ordinal)
    .filter((ordinal) => !users.includes(ordinal));
  changeVolume(context, { isSingle, users, attached, earlier, noCache: [] });
  const [user] = openAmong(context.transaction, users);
  if (user !== undefined) displaceOthers(context, user);
  return {};
}

/**
 * The sessions that keep using a volume when it becomes single-host. They are those of the host
 * that is to keep it, if there is one, so that a running database does not lose it to a mere
 * reader. Throws DELEGATED while other hosts have delegations, since they would keep serving their
 * caches.
 */
function usersLeft(context: Context, keptBy: string | undefined): number[] {
  const holders = openAmong(context.transaction, volumeOf(context).holders);
  const user = keptBy ?? holders[0]?.host;
  // Without a delegation, nothing shows which of the host's sessions serves the containers.
  if (holders.length === 0 && user !== undefined) return sessionsOf(context, user);
  const first = holders.find(({ host }) => host === user);
  const others = holders.filter(
    ({ host, session }) =>
      host !== user || areNamesakes(context.transaction, session, first?.session ?? session),
  );
  if (others.length === 0) return holders.map(({ ordinal }) => ordinal);
  const sessions = others.map(({ session }) => session);
  throw new HoldfastError('DELEGATED', undefined, { detail: { sessions } });
}

/** Ordinals of all open sessions of a host. None if two machines may have its name: the first that acts gets the volume then. */
function sessionsOf(context: Context, host: string): number[] {
  const own = allSessions(context).filter((open) => open.host === host);
  const isAmbiguous = own.some((a) =>
    own.some((b) => areNamesakes(context.transaction, a.session, b.session)),
  );
  return isAmbiguous ? [] : own.map(({ ordinal }) => ordinal);
}

function allSessions({ transaction }: Context): HostSession[] {
  return openAmong(transaction, transaction.read(LIVE_SESSIONS, liveSessionsKey())?.ordinals ?? []);
}

export function attachVolume(
  context: Context,
  { host, revision }: Of<'attach-volume'>,
): OperationAnswer {
  const { isSingle, attached } = volumeOf(context);
  if (revision !== undefined && isDetachedAfter(context, host, revision)) return {};
  if (isSingle) refuseBesideOthers(context, host);
  if (!attached.includes(host)) changeVolume(context, { attached: [...attached, host] });
  return {};
}

function isDetachedAfter(context: Context, host: string, revision: number): boolean {
  return volumeOf(context).detached.some(([other, at]) => other === host && at > revision);
}

export function detachVolume(
  context: Context,
  { host, revision, isNoted }: Of<'detach-volume'>,
): OperationAnswer {
  const { attached, detached, accessRevision } = volumeOf(context);
  if (isNoted === true && revision !== undefined && !isDetachedAfter(context, host, revision)) {
    const all = [...detached.filter(([other]) => other !== host), [host, revision] as const];
    changeVolume(context, { detached: all.slice(-DETACHED_MAX) });
  }
  if (revision !== undefined && revision < accessRevision) return {};
  if (attached.includes(host))
    changeVolume(context, { attached: attached.filter((other) => other !== host) });
  return {};
}

export function enterVolume(context: Context, { of }: Of<'enter-volume'>): OperationAnswer {
  if (volumeOf(context).isSingle) enter(context, of);
  return {};
}

export function leaveVolume(context: Context): OperationAnswer {
  returnDelegation(context, {});
  returnDirectories(context, context.ordinal);
  const { users, aloneUser, attached } = volumeOf(context);
  if (!users.includes(context.ordinal)) return {};
  if (aloneUser === context.ordinal) changeVolume(context, { aloneUser: 0 });
  if (attached.includes(hostOf(context.transaction, context.session))) return { isUsed: true };
  changeVolume(context, { users: users.filter((ordinal) => ordinal !== context.ordinal) });
  return {};
}

export function useAlone(context: Context): OperationAnswer {
  const { isSingle, users } = volumeOf(context);
  const others = openAmong(context.transaction, users).filter((user) => {
    return user.ordinal !== context.ordinal && !isFromBeforeBoot(context, user);
  });
  const isAlone = isSingle && others.length === 0;
  if (isAlone) changeVolume(context, { aloneUser: context.ordinal });
  return { isAlone };
}
