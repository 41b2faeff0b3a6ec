/**
 * Volumes that only one host at a time may use (access 'single'). A host uses such a volume from
 * the first action of one of its sessions there until all of them have left it or ended. Every
 * command and query is checked here, in log order, so a host that was cut off is refused. Session
 * ordinals are never reused, which distinguishes one period of use from the next.
 */
import {
  BESIDE_DELEGATION,
  HoldfastError,
  INTERNAL_SESSION,
  isWatchView,
  type Operation,
  ROOT_INODE,
  type SessionId,
  SNAPSHOTS_NAME,
  type UsedBy,
  type View,
} from '@holdfast/protocol';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';
import { ordinalKey, sessionKey } from '../format/keys.ts';
import { SESSION, SESSION_ID } from '../format/shard-records.ts';
import type { Transaction } from '../state/transaction.ts';
import { countersOf } from './counters.ts';

/**
 * Operations that any host may send while another uses the volume. They do not count as using it.
 */
const BESIDE_USE: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
  'acquire-delegation',
  'downgrade-delegation',
  'return-delegation',
  'leave-volume',
  'acknowledge-rollback',
  'release-orphans',
  'release-locks',
  'note-accesses',
]);

/**
 * Whether a session has not entered a single-host volume, and so is limited to {@link
 * isSeenOutside}.
 */
export function isOutside(context: InVolume & Pick<Context, 'session' | 'ordinal'>): boolean {
  if (context.session === INTERNAL_SESSION) return false;
  const { isSingle, users } = volumeOf(context);
  return isSingle && !users.includes(context.ordinal);
}

/** What may be seen from outside: the volume's root itself, its size, its snapshots, and what a watcher needs. */
export function isSeenOutside(view: View): boolean {
  if (view.at !== undefined || isWatchView(view)) return true;
  switch (view.view) {
    case 'space':
    case 'snapshots':
    case 'generation':
      return true;
    case 'attributes':
    case 'xattr':
    case 'xattr-names':
    case 'test-lock':
    case 'wait-for-lock':
      return view.ino === ROOT_INODE;
    case 'lookup':
      return view.parent === ROOT_INODE && view.name === SNAPSHOTS_NAME;
    default:
      return false;
  }
}

/**
 * Makes the sender's host the user of a single-host volume. Throws DELEGATED while another host is.
 */
export function useVolume(context: Context, operation: Operation): void {
  const { op } = operation;
  // Locks on bytes of the root stand for snapshots, and backups take them from any host.
  const isBeside = BESIDE_USE.has(op) || (op === 'set-lock' && operation.ino === ROOT_INODE);
  if (context.session === INTERNAL_SESSION) return;
  // With a delegation, a displaced mount would serve its stale open files from its cache.
  if (!isBeside || op === 'acquire-delegation') refuseDisplaced(context);
  if (isBeside || !volumeOf(context).isSingle) return;
  if (isOutside(context)) enter(context, context.session);
  if (!BESIDE_DELEGATION.has(op)) refuseBesideAlone(context);
}

/** DELEGATED, with {@link UsedBy} in its detail, while another session than this one uses the volume alone. */
export function refuseBesideAlone(context: Context): void {
  const { aloneUser, attached } = volumeOf(context);
  if (aloneUser === 0 || aloneUser === context.ordinal) return;
  const [user] = openAmong(context.transaction, [aloneUser]);
  if (user === undefined || isFromBeforeBoot(context, user)) return;
  const detail: UsedBy = {
    usedBy: user.host,
    isAttached: attached.includes(user.host),
    sessions: [user.session],
  };
  const message = `volume '${volumeOf(context).name}' is in use on ${user.host}`;
  throw new HoldfastError('DELEGATED', message, { detail: { ...detail } });
}

/** Adds a session to the volume's users. Throws DELEGATED while another host uses the volume. */
export function enter(context: Context, session: SessionId): void {
  const record = context.transaction.read(SESSION, sessionKey(session));
  if (record === undefined || record.ended) throw new HoldfastError('SESSION_EXPIRED');
  if (volumeOf(context).users.includes(record.ordinal)) return;
  refuseBesideOthers(context, record.host);
  const namesake = namesakeUser(context, session);
  if (namesake !== undefined) {
    const message = `volume '${volumeOf(context).name}' is in use on another machine that is also named ${record.host}, or on this one before it was booted`;
    throw new HoldfastError('DELEGATED', message, { detail: { ...namesake } });
  }
  const users = openAmong(context.transaction, volumeOf(context).users);
  changeVolume(context, { users: [...users.map(({ ordinal }) => ordinal), record.ordinal] });
  displaceOthers(context, record);
}

/**
 * Called when a session takes the volume. Files that other hosts still have open from when it was
 * for many hosts become stale.
 */
export function displaceOthers(context: Context, user: Omit<HostSession, 'session'>): void {
  const { transaction } = context;
  const before = volumeOf(context);
  if (before.earlier.length === 0) return;
  const others = openAmong(transaction, before.earlier).filter(
    ({ ordinal }) => ordinal !== user.ordinal,
  );
  const earlier = others.filter(({ host }) => host === user.host).map(({ ordinal }) => ordinal);
  const lost = others.filter(({ host }) => host !== user.host).map(({ ordinal }) => ordinal);
  const still = before.displaced.filter(
    ({ ordinal }) => !lost.includes(ordinal) && openAmong(transaction, [ordinal]).length > 0,
  );
  const displaced = [...still, ...lost.map((ordinal) => ({ ordinal, knownAt: 0 }))];
  changeVolume(context, { earlier, displaced });
}

/**
 * Refuses whatever a displaced session sent before it acknowledged the displacement, however long
 * it was idle and whoever may use the volume by now. Throws ROLLED_BACK as after a rollback, but
 * with `isTaken` in the detail.
 */
export function refuseDisplaced(context: Context): void {
  const own = volumeOf(context).displaced.find(({ ordinal }) => ordinal === context.ordinal);
  if (own === undefined || (own.knownAt > 0 && context.sequence >= own.knownAt)) return;
  const message = `volume '${volumeOf(context).name}' was given to another host since; what was open before has to be opened again`;
  throw new HoldfastError('ROLLED_BACK', message, {
    detail: { volume: context.home, isTaken: true },
  });
}

/** Notes that a displaced session has invalidated its open files. */
export function acknowledgeDisplacement(context: Context): void {
  const { ordinal, sequence } = context;
  const { displaced } = volumeOf(context);
  const at = displaced.findIndex((one) => one.ordinal === ordinal && one.knownAt === 0);
  if (at >= 0)
    changeVolume(context, { displaced: displaced.with(at, { ordinal, knownAt: sequence }) });
}

/** A session that has not ended. */
export interface HostSession {
  readonly ordinal: number;
  readonly session: SessionId;
  readonly host: string;
}

/** The sessions among `ordinals` that have not ended. */
export function openAmong(transaction: Transaction, ordinals: readonly number[]): HostSession[] {
  return ordinals.flatMap((ordinal) => {
    const open = transaction.read(SESSION_ID, ordinalKey(ordinal));
    if (open === undefined) return [];
    return [{ ordinal, session: open.session, host: hostOf(transaction, open.session) }];
  });
}

/** The host of a session; '' if the session has been forgotten. */
export function hostOf(transaction: Transaction, session: SessionId): string {
  return transaction.read(SESSION, sessionKey(session))?.host ?? '';
}

/** Whether a session is taken to be from an earlier boot of the sender's host, so that its kernel is gone. */
export function isFromBeforeBoot({ transaction, session }: Context, user: HostSession): boolean {
  return countersOf(transaction).level < 3 && haveOtherBoots(transaction, session, user.session);
}

/**
 * Whether two sessions have the same host name and count as two hosts all the same. Another boot may be that of a second machine
 * with this name, such as a clone, so from level 3 on its sessions have to leave or end like those of any other host.
 */
export function areNamesakes(transaction: Transaction, a: SessionId, b: SessionId): boolean {
  return haveOtherBoots(transaction, a, b) && countersOf(transaction).level >= 3;
}

function haveOtherBoots(transaction: Transaction, a: SessionId, b: SessionId): boolean {
  const [sender, other] = [a, b].map((one) => transaction.read(SESSION, sessionKey(one)));
  if (sender === undefined || other === undefined || sender.host !== other.host) return false;
  return sender.boot !== '' && other.boot !== '' && sender.boot !== other.boot;
}

/** The host that uses the volume, if it has only its name in common with that of a session. */
function namesakeUser(context: InVolume, session: SessionId): UsedBy | undefined {
  const { transaction } = context;
  const { users, attached } = volumeOf(context);
  const open = openAmong(transaction, users).filter((one) =>
    areNamesakes(transaction, session, one.session),
  );
  const usedBy = open[0]?.host;
  if (usedBy === undefined) return undefined;
  const sessions = open.map((one) => one.session);
  return { usedBy, isAttached: attached.includes(usedBy), sessions };
}

/** The host that uses the volume, if it is another one. */
function otherUser(context: InVolume, host: string): UsedBy | undefined {
  const { users, earlier, attached } = volumeOf(context);
  // Any of those may serve containers that have been idle since the volume was for many hosts.
  const idle = openAmong(context.transaction, earlier).filter((one) => attached.includes(one.host));
  const open = [...openAmong(context.transaction, users), ...idle];
  const usedBy = open[0]?.host;
  if (usedBy === undefined || usedBy === host) return undefined;
  const sessions = open.map(({ session }) => session);
  return { usedBy, isAttached: attached.includes(usedBy), sessions };
}

/** DELEGATED, with {@link UsedBy} in its detail, while another host than this one uses the volume. */
export function refuseBesideOthers(context: InVolume, host: string): void {
  const other = otherUser(context, host);
  if (other === undefined) return;
  const message = `volume '${volumeOf(context).name}' is in use on ${other.usedBy}`;
  throw new HoldfastError('DELEGATED', message, { detail: { ...other } });
}

/**
 * Whether the session may cache the volume, which it may not while another host uses it. Enters a
 * single-host volume if it is free.
 */
export function mayCache(context: Context): boolean {
  if (!isOutside(context)) return true;
  if (otherUser(context, hostOf(context.transaction, context.session)) !== undefined) return false;
  if (namesakeUser(context, context.session) !== undefined) return false;
  enter(context, context.session);
  return true;
}
