/** Operations that create volumes, set their quota, and grant delegations. */
import {
  HoldfastError,
  INTERNAL_SESSION,
  LIMITS,
  type Operation,
  type OperationAnswer,
  ROOT_INODE,
  type SessionId,
} from '@holdfast/protocol';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';
import { returnDirectories } from '../delegation/delegated-directories.ts';
import { delegateDirectories, isVolumeFree } from '../delegation/grants.ts';
import { skipLostNumbers } from '../delegation/lost-numbers.ts';
import { ordinalKey, sessionKey, volumeKey } from '../format/keys.ts';
import { NEW_VOLUME, VOLUME } from '../format/records.ts';
import { SESSION, SESSION_ID } from '../format/shard-records.ts';
import { attributesOf, inodeOf, putInode } from '../namespace/inodes.ts';
import { isOpen } from '../sessions/open-sessions.ts';
import { mayCache } from '../sessions/single-host.ts';
import { freshInode } from './names.ts';
import { checkReplayed } from './sessions.ts';
import { refuseDestroyed } from './tombstones.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/**
 * Creates an empty volume; an existing one is left as it is. Throws CONFLICT if a volume of this
 * number was destroyed.
 */
export function initVolume(context: Context, operation: Of<'init-volume'>): OperationAnswer {
  const { transaction, volume, nowNs } = context;
  refuseDestroyed(context);
  if (transaction.read(VOLUME, volumeKey(volume)) !== undefined) {
    return { attributes: attributesOf(inodeOf(context, ROOT_INODE)), created: false };
  }
  const { name, mode, uid, gid, quotaBytes, quotaInodes } = operation;
  transaction.write(VOLUME, volumeKey(volume), {
    ...NEW_VOLUME,
    name,
    nextInode: ROOT_INODE + 1,
    usedBytes: 0,
    usedInodes: 1,
    quotaBytes,
    quotaInodes,
  });
  const root = { ...freshInode(nowNs), kind: 'directory', mode, uid, gid, nlink: 2 } as const;
  putInode(context, ROOT_INODE, { ...root, parent: ROOT_INODE });
  return { attributes: attributesOf(inodeOf(context, ROOT_INODE)), created: true };
}

/** Changes the quota. Usage above the new limit stays, but cannot grow. */
export function setQuota(context: Context, operation: Of<'set-quota'>): OperationAnswer {
  const { quotaBytes, quotaInodes, revision = 0 } = operation;
  if (revision >= volumeOf(context).quotaRevision)
    changeVolume(context, { quotaBytes, quotaInodes, quotaRevision: revision });
  return {};
}

/** Throws DELEGATED while another session has a delegation of the volume. */
export function checkDelegation(context: Context): void {
  // A delegation ends with its session. The common case, a sole holder, needs no session lookup.
  const others = volumeOf(context).holders.filter(
    (ordinal) => ordinal !== context.ordinal && isOpen(context, ordinal),
  );
  if (others.length === 0) return;
  const sessions = others.map((ordinal) => sessionOf(context, ordinal));
  throw new HoldfastError('DELEGATED', undefined, { detail: { sessions } });
}

/** The session with a write delegation of the whole volume; undefined if there is none. */
export function exclusiveHolder(context: InVolume): SessionId | undefined {
  const { holders, isExclusive } = volumeOf(context);
  const holder = isExclusive ? holders.find((ordinal) => isOpen(context, ordinal)) : undefined;
  return holder === undefined ? undefined : sessionOf(context, holder);
}

/** The sessions that have a delegation of a volume. */
export function delegationHolders(context: InVolume): readonly SessionId[] {
  const open = volumeOf(context).holders.filter((ordinal) => isOpen(context, ordinal));
  return open.map((ordinal) => sessionOf(context, ordinal));
}

function sessionOf({ transaction }: InVolume, ordinal: number): SessionId {
  const open = transaction.read(SESSION_ID, ordinalKey(ordinal));
  if (open === undefined) throw new HoldfastError('INTERNAL', 'an open session without an id');
  return open.session;
}

/** See 'acquire-delegation'. */
export function acquireDelegation(
  context: Context,
  { mode, directories }: Of<'acquire-delegation'>,
): OperationAnswer {
  const { ordinal } = context;
  if (ordinal === 0) throw new HoldfastError('FORBIDDEN', 'only a session holds a delegation');
  if (!mayCache(context)) return NOT_GRANTED;
  if (mode === 'write' && directories === undefined) {
    if (!isVolumeFree(context)) return NOT_GRANTED;
    changeVolume(context, { holders: [ordinal], isExclusive: true, delegatedDirectories: [] });
    return { delegation: { granted: true } };
  }
  if (mode === 'write') {
    const all = delegateDirectories(context, directories ?? [], () => checkDelegation(context));
    return all === undefined ? NOT_GRANTED : { delegation: { granted: true, directories: all } };
  }
  const { holders, noCache } = volumeOf(context);
  if (!holders.includes(ordinal)) {
    const others = holders.filter((other) => isOpen(context, other));
    if (others.length >= LIMITS.delegationHoldersMax) return NOT_GRANTED;
    changeVolume(context, { holders: [...others, ordinal], isExclusive: false });
  }
  return { delegation: { granted: true, ...(noCache.length > 0 && { hasNoCache: true }) } };
}

const NOT_GRANTED: OperationAnswer = { delegation: { granted: false } };

/** See 'downgrade-delegation'. */
export function downgradeDelegation(context: Context): OperationAnswer {
  const { holders, isExclusive } = volumeOf(context);
  if (isExclusive && holders.includes(context.ordinal))
    changeVolume(context, { isExclusive: false });
  return {};
}

/** Ends a session's delegation, by default the sender's. Has no effect if it has none. */
export function returnDelegation(
  context: Context,
  { of, directories, intents = 0, isLost = false }: Omit<Of<'return-delegation'>, 'op'>,
): OperationAnswer {
  if (of !== undefined && context.session !== INTERNAL_SESSION)
    throw new HoldfastError('FORBIDDEN', 'only the leader of the shard does this');
  const { transaction } = context;
  // A read delegation can always be revoked. For a writer, the intent logs must be replayed first.
  const isOfWriter = directories !== undefined || volumeOf(context).isExclusive || intents > 0;
  if (of !== undefined && isOfWriter) checkReplayed(transaction, of, intents);
  const holder =
    of === undefined ? context.ordinal : transaction.read(SESSION, sessionKey(of))?.ordinal;
  if (holder !== undefined && directories !== undefined) {
    returnDirectories(context, holder, directories);
    return {};
  }
  if (holder !== undefined && intents > 0) returnDirectories(context, holder);
  const { holders, isExclusive } = volumeOf(context);
  if (holder === undefined || !holders.includes(holder)) return {};
  if (isExclusive && (of !== undefined || isLost)) skipLostNumbers(context);
  if (isLost) return {};
  changeVolume(context, {
    holders: holders.filter((ordinal) => ordinal !== holder),
    isExclusive: false,
  });
  return {};
}
