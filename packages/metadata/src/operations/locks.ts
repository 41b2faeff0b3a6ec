/** Operations on file locks, fcntl(2) and flock(2). */
import {
  HoldfastError,
  LIMITS,
  type LockFamily,
  type LockRequest,
  type Operation,
  type OperationAnswer,
  type SessionId,
  type ViewAnswers,
} from '@holdfast/protocol';
import { CommittedRefusal } from '../commands/refusal.ts';
import type { Context } from '../context.ts';
import { locksKey, ordinalKey } from '../format/keys.ts';
import {
  allLocks,
  type HeldLock,
  LOCKS,
  type LocksRecord,
  SESSION_ID,
} from '../format/shard-records.ts';
import { inodeOf } from '../namespace/inodes.ts';
import { isOpen } from '../sessions/open-sessions.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

const NO_LOCKS: LocksRecord = { posix: [], flock: [], open: [] };
const WHOLE_FILE = { start: 0, end: Number.MAX_SAFE_INTEGER };

/** Locks on an inode that are in force: those of open sessions. */
function locksOf(context: Context, ino: Of<'set-lock'>['ino']): LocksRecord {
  const key = locksKey(context.volume, ino);
  const record = context.transaction.read(LOCKS, key) ?? NO_LOCKS;
  // Check each session only once: thousands of locks may belong to a few sessions.
  const sessions = new Map<number, boolean>();
  const inForce = ({ holder }: HeldLock): boolean => {
    if (!sessions.has(holder)) sessions.set(holder, isOpen(context, holder));
    return sessions.get(holder) === true;
  };
  const { posix, flock, open } = record;
  return { posix: posix.filter(inForce), flock: flock.filter(inForce), open: open.filter(inForce) };
}

/** Any lock that another session than the caller's has on a file. */
export function lockOfOtherSession(
  context: Context,
  ino: Of<'set-lock'>['ino'],
): HeldLock | undefined {
  return allLocks(locksOf(context, ino)).find(({ holder }) => holder !== context.ordinal);
}

/**
 * While another session has any lock on a shared memory file, this one sees a write lock on all of it. Sessions count, not
 * hosts, because each mount has its own page cache. A read lock would tell SQLite and LMDB that the file's content is valid.
 */
function otherHostsLock(context: Context, ino: Of<'set-lock'>['ino']): HeldLock | undefined {
  if (!inodeOf(context, ino).record.isSharedMemory) return undefined;
  const lock = lockOfOtherSession(context, ino);
  return lock && { ...lock, ...WHOLE_FILE, type: 'write', pid: 0 };
}

function putLocks(context: Context, ino: Of<'set-lock'>['ino'], record: LocksRecord): void {
  const key = locksKey(context.volume, ino);
  const count = countOf(record);
  if (count === 0) context.transaction.remove(LOCKS, key);
  else context.transaction.write(LOCKS, key, record);
  if (count <= LIMITS.locksPerInodeMax) return;
  // A batch omits locks that were released again. Without them, other locks may be split into more
  // ranges until the batch ends.
  context.transaction.judge(() => {
    const atEnd = context.transaction.read(LOCKS, key) ?? NO_LOCKS;
    if (countOf(atEnd) > LIMITS.locksPerInodeMax) throw new HoldfastError('ENOLCK');
  });
}

function countOf({ posix, flock, open }: LocksRecord): number {
  return posix.length + flock.length + open.length;
}

/** Deletes the stale locks of ended sessions. */
export function dropRevokedLocks(context: Context, ino: Of<'set-lock'>['ino']): void {
  putLocks(context, ino, locksOf(context, ino));
}

function isOwn({ ordinal }: Context, owner: string): (lock: HeldLock) => boolean {
  return (lock) => lock.holder === ordinal && lock.owner === owner;
}

/** Only fcntl(2) has ranges. EINVAL for an empty or backward range. */
function rangeOf({ family, start, end }: LockRequest): Pick<HeldLock, 'start' | 'end'> {
  if (family !== 'posix') return WHOLE_FILE;
  if (start >= end) throw new HoldfastError('EINVAL', 'the range of a lock is not empty');
  return { start, end };
}

/** The conflicting lock of another owner with the lowest start. */
function conflictOf(
  context: Context,
  locks: readonly HeldLock[],
  wanted: LockRequest,
): HeldLock | undefined {
  return conflictsOf(context, locks, wanted).reduce<HeldLock | undefined>(
    (first, lock) => (first === undefined || lock.start < first.start ? lock : first),
    undefined,
  );
}

/** All locks of other owners that stand in the way. */
function conflictsOf(
  context: Context,
  locks: readonly HeldLock[],
  wanted: LockRequest,
): readonly HeldLock[] {
  if (wanted.type === 'unlock') return [];
  const { start, end } = rangeOf(wanted);
  const own = isOwn(context, wanted.owner);
  return locks.filter(
    (lock) =>
      !own(lock) &&
      lock.start < end &&
      start < lock.end &&
      (lock.type === 'write' || wanted.type === 'write'),
  );
}

function requestOf(family: LockFamily, { type, start, end, owner, pid }: HeldLock): LockRequest {
  return { family, type, start, end, owner, pid };
}

function heldElsewhere(
  context: Context,
  family: LockFamily,
  lock: HeldLock,
  more: { readonly isOnOtherHost?: true } = {},
): HoldfastError {
  const holder = context.transaction.read(SESSION_ID, ordinalKey(lock.holder))?.session;
  return new HoldfastError('EAGAIN', undefined, {
    detail: { session: holder ?? '', lock: requestOf(family, lock), ...more },
  });
}

/** fcntl(2) F_SETLK, flock(2) with LOCK_NB. */
export function setLock(context: Context, { ino, lock }: Of<'set-lock'>): OperationAnswer {
  const { isSharedMemory } = inodeOf(context, ino).record;
  if (context.ordinal === 0) throw new HoldfastError('FORBIDDEN', 'only a session holds locks');
  const range = rangeOf(lock);
  const other = lock.type === 'unlock' ? undefined : otherHostsLock(context, ino);
  if (other !== undefined)
    throw heldElsewhere(context, lock.family, other, { isOnOtherHost: true });
  const locks = locksOf(context, ino);
  const family = locks[lock.family];
  const conflict = conflictOf(context, family, lock);
  const kept = without(family, isOwn(context, lock.owner), range);
  if (conflict !== undefined) {
    const refusal = heldElsewhere(context, lock.family, conflict);
    if (lock.family === 'posix' || kept.length === family.length) throw refusal;
    // Two readers that both upgrade would deadlock. As in Linux, the conversion releases the old
    // lock before it asks for the new one.
    putLocks(context, ino, { ...locks, flock: kept });
    throw new CommittedRefusal(refusal);
  }
  const { type, owner, pid } = lock;
  const held: readonly HeldLock[] =
    type === 'unlock'
      ? kept
      : joined([...kept, { holder: context.ordinal, owner, pid, type, ...range }]);
  putLocks(context, ino, { ...locks, [lock.family]: held });
  return isSharedMemory && type !== 'unlock' ? { isSharedMemory } : {};
}

/**
 * Removes a range from the owner's locks, splitting them where needed. Other locks stay as they
 * are.
 */
function without(
  locks: readonly HeldLock[],
  own: (lock: HeldLock) => boolean,
  { start, end }: Pick<HeldLock, 'start' | 'end'>,
): HeldLock[] {
  return locks.flatMap((lock) => {
    if (!own(lock) || lock.start >= end || lock.end <= start) return [lock];
    const parts: HeldLock[] = [];
    if (lock.start < start) parts.push({ ...lock, end: start });
    if (lock.end > end) parts.push({ ...lock, start: end });
    return parts;
  });
}

/** The last lock joined with its owner's locks of the same type that touch it. */
function joined(locks: readonly HeldLock[]): HeldLock[] {
  const last = locks.at(-1);
  if (last === undefined) return [];
  let { start, end } = last;
  const rest = locks.slice(0, -1).filter((lock) => {
    const isSame =
      lock.holder === last.holder && lock.owner === last.owner && lock.type === last.type;
    if (!isSame || lock.end < last.start || lock.start > last.end) return true;
    start = Math.min(start, lock.start);
    end = Math.max(end, lock.end);
    return false;
  });
  return [...rest, { ...last, start, end }];
}

/** Drops all locks of an owner; success when the inode is gone. */
export function releaseLocks(context: Context, operation: Of<'release-locks'>): OperationAnswer {
  const { ino, family, owner } = operation;
  const locks = locksOf(context, ino);
  const own = isOwn(context, owner);
  const rest = locks[family].filter((lock) => !own(lock));
  if (rest.length < locks[family].length) putLocks(context, ino, { ...locks, [family]: rest });
  return {};
}

/** Who has a lock. */
export interface LockHolder {
  readonly session: SessionId;
  readonly owner: string;
}

/** Who holds the locks that stand in the way of one, each holder once. */
export function holdersOf(
  context: Context,
  { ino, lock }: Pick<Of<'set-lock'>, 'ino' | 'lock'>,
): readonly LockHolder[] {
  const holders = new Map<string, LockHolder>();
  const other = otherHostsLock(context, ino);
  const inTheWay = other ? [other] : conflictsOf(context, locksOf(context, ino)[lock.family], lock);
  for (const { holder, owner } of inTheWay) {
    const session = context.transaction.read(SESSION_ID, ordinalKey(holder))?.session;
    if (session !== undefined) holders.set(`${holder} ${owner}`, { session, owner });
  }
  return [...holders.values()];
}

/**
 * fcntl(2) F_GETLK: the first lock that conflicts with `lock`, if any. A pid is meaningful only on
 * its own host, so it is 0 for locks of other sessions.
 */
export function conflictingLock(
  context: Context,
  ino: Of<'set-lock'>['ino'],
  lock: LockRequest,
): Pick<ViewAnswers['test-lock'], 'conflict' | 'isOnOtherHost'> {
  const other = otherHostsLock(context, ino);
  if (other !== undefined) return { conflict: requestOf(lock.family, other), isOnOtherHost: true };
  const conflict = conflictOf(context, locksOf(context, ino)[lock.family], lock);
  if (conflict === undefined) return {};
  const pid = conflict.holder === context.ordinal ? conflict.pid : 0;
  return { conflict: requestOf(lock.family, { ...conflict, pid }) };
}
