/** Answers queries about a volume without changing it. */
import {
  type BaseView,
  HoldfastError,
  INTERNAL_SESSION,
  isWatchView,
  type SessionId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { baseRange, baseRecords, checkHolder } from './clones/base-records.ts';
import { checkView } from './commands/validate.ts';
import { changedRanges } from './content/changed-ranges.ts';
import { chunkUsers } from './content/chunk-users.ts';
import { extentsBetween } from './content/content-reader.ts';
import { dataRanges, seek } from './content/seek.ts';
import { volumeChunks } from './content/volume-chunks.ts';
import { type Context, volumeOf } from './context.ts';
import { delegationsToRecall, type SubtreeDelegation } from './delegation/delegated-directories.ts';
import { recordsFrom } from './delegation/records-from.ts';
import { sessionKey, shardKindRange, volumeKey } from './format/keys.ts';
import { VOLUME } from './format/records.ts';
import { SESSION } from './format/shard-records.ts';
import { storedBytes } from './free-space/stored-bytes.ts';
import { type KnownChunksView, knownChunks } from './gc/known-chunks.ts';
import { checkReachable, checkVolumeName } from './gc/trash.ts';
import { checkName, entryOf } from './namespace/dentries.ts';
import { attributesOf, directoryOf, fileOf, inodeOf } from './namespace/inodes.ts';
import { listEntries } from './namespace/listing.ts';
import { answerWatcher } from './namespace/peek.ts';
import { shownXattrs, type Xattrs, xattrsOf } from './namespace/xattr-entries.ts';
import { withCaching, withCachingOfName } from './no-cache/subtrees.ts';
import { conflictingLock, holdersOf, type LockHolder } from './operations/locks.ts';
import { openSessionOf } from './operations/sessions.ts';
import { exclusiveHolder } from './operations/volumes.ts';
import { countersOf } from './sessions/counters.ts';
import { ownerOfSession } from './sessions/open-sessions.ts';
import { sharedMemoryUses } from './sessions/shared-memory.ts';
import { isOutside, isSeenOutside, refuseDisplaced } from './sessions/single-host.ts';
import { basesOf, onSameBases } from './snapshots/bases.ts';
import { difference } from './snapshots/difference.ts';
import { PastReader } from './snapshots/past.ts';
import { snapshotSpace } from './snapshots/snapshot-space.ts';
import { listSnapshots, snapshotRecordOf } from './snapshots/snapshots.ts';
import { checkGcWatermark, presentTree, treeAt } from './snapshots/trees.ts';
import type { StateReader, StateSource } from './state/state.ts';
import { Transaction } from './state/transaction.ts';
import type { ViewRequest } from './view-request.ts';

type Of<Name extends View['view']> = Extract<View, { view: Name }>;
type Answer<Name extends View['view']> = ViewAnswers[Name];

/**
 * Answers a query from the current state. All queries but 'read-directory', 'seek' and
 * 'data-ranges' read synchronously and see staged changes. Those three also scan, so the caller
 * must settle the state first. Throws HoldfastError: the refusals of {@link ViewAnswers},
 * SESSION_EXPIRED, BAD_REQUEST.
 */
export async function view<V extends View>(
  state: StateSource,
  request: ViewRequest<V>,
): Promise<Answer<V['view']>> {
  checkView(request.view);
  if (isOfShard(request)) return (await knownChunks(state, request)) as Answer<V['view']>;
  if (request.view.view === 'ended-sessions')
    return endedSessions(state, request.session, request.view) as Answer<V['view']>;
  const answer = async (): Promise<Answer<V['view']>> => {
    const context = contextOf(state, request);
    const found = (await answerOf(state, context, request.view)) as Answer<V['view']>;
    // Check again: if the snapshot was removed meanwhile, versions may have vanished during the read.
    if (context.at !== undefined)
      checkShown(new Transaction(state), { ...context, at: context.at }, request.view);
    return found;
  };
  const mayMiss = SCANS_BASES.has(request.view.view) && state.isOfHolder !== true;
  return mayMiss ? onSameBases(state, treesRead(state, request), answer) : answer();
}

/** Queries that scan a tree together with its bases. */
const SCANS_BASES: ReadonlySet<View['view']> = new Set<View['view']>([
  'read-directory',
  'peek-directory',
  'peek-path',
  'seek',
  'data-ranges',
  'difference',
  'changed-ranges',
  'base-range',
  'records',
]);

function treesRead(
  state: StateReader,
  { volume: home, view: wanted }: ViewRequest,
): VolumeNumber[] {
  if (home === 0) return [];
  const transaction = new Transaction(state);
  const older = 'from' in wanted && typeof wanted.from === 'number' ? [wanted.from] : [];
  const generations = [wanted.at ?? Number.POSITIVE_INFINITY, ...older];
  return generations.map((generation) => treeAt(transaction, home, generation));
}

/**
 * The holders of locks that conflict with the requested one, at the time of the call. Throws
 * SESSION_EXPIRED, ROLLED_BACK, ENOENT.
 */
export function lockHolders(
  state: StateSource,
  request: ViewRequest<Of<'test-lock' | 'wait-for-lock'>>,
): readonly LockHolder[] {
  return holdersOf(contextOf(state, request), request.view);
}

/**
 * Queries that do not depend on changes which the holder of a write delegation has yet to write
 * back.
 */
const BESIDE_EXCLUSIVE: ReadonlySet<View['view']> = new Set<View['view']>([
  'space',
  'shared-memory',
  'stored-bytes',
  'snapshots',
  'generation',
  'known-chunks',
  'ended-sessions',
  'chunks',
  'chunk-users',
]);

function recallsNothing(wanted: View): boolean {
  return wanted.at !== undefined || BESIDE_EXCLUSIVE.has(wanted.view) || isWatchView(wanted);
}

/**
 * The session that must write back before a query is answered, because it has a write delegation of
 * the volume. Undefined if there is none in the way.
 */
export function writerToAsk(
  state: StateSource,
  { session, volume: home, view: wanted }: ViewRequest,
): SessionId | undefined {
  if (recallsNothing(wanted)) return undefined;
  const holder = exclusiveHolderOf(state, home);
  // A session outside a single-host volume sees the root as the shard knows it, and recalls
  // nothing.
  if (holder === undefined || holder === session || isStranger(state, home, session))
    return undefined;
  return holder;
}

/** The subtree delegations of other sessions that must be recalled before a query is answered. */
export function conflictingDelegations(
  state: StateSource,
  { session, volume: home, view: wanted }: ViewRequest,
): readonly SubtreeDelegation[] {
  // Only holders ask for 'records', and they use only those that their own delegations cover.
  if (recallsNothing(wanted) || wanted.view === 'records') return [];
  const transaction = new Transaction(state);
  const volume = presentTree(transaction, home);
  if (transaction.read(VOLUME, volumeKey(volume)) === undefined) return [];
  const ordinal = transaction.read(SESSION, sessionKey(session))?.ordinal ?? 0;
  return delegationsToRecall({ transaction, volume, ordinal }, wanted);
}

/** Whether the volume has access 'single' and the session has not entered it. */
function isStranger(state: StateReader, home: VolumeNumber, session: SessionId): boolean {
  const transaction = new Transaction(state);
  const volume = presentTree(transaction, home);
  if (transaction.read(VOLUME, volumeKey(volume))?.isSingle !== true) return false;
  const ordinal = transaction.read(SESSION, sessionKey(session))?.ordinal ?? 0;
  return isOutside({ transaction, volume, session, ordinal });
}

/**
 * The session with a write delegation of the whole volume; undefined if there is none, or no such
 * volume.
 */
export function exclusiveHolderOf(state: StateReader, home: VolumeNumber): SessionId | undefined {
  const transaction = new Transaction(state);
  const volume = presentTree(transaction, home);
  const isThere = transaction.read(VOLUME, volumeKey(volume)) !== undefined;
  return isThere ? exclusiveHolder({ transaction, volume }) : undefined;
}

/** How many sessions have a delegation of a volume; some may have ended. */
export function delegationsOf(state: StateReader, home: VolumeNumber): number {
  const transaction = new Transaction(state);
  return transaction.read(VOLUME, volumeKey(presentTree(transaction, home)))?.holders.length ?? 0;
}

function endedSessions(
  state: StateReader,
  asker: SessionId,
  { sessions }: Of<'ended-sessions'>,
): Answer<'ended-sessions'> {
  if (asker !== INTERNAL_SESSION)
    throw new HoldfastError('FORBIDDEN', 'only peers of the cluster may query this');
  return { ended: sessions.filter((session) => ownerOfSession(state, session) === undefined) };
}

function isOfShard(request: ViewRequest): request is ViewRequest<KnownChunksView> {
  return request.view.view === 'known-chunks';
}

function contextOf(
  state: StateSource,
  { session, volume: home, view: wanted }: ViewRequest,
): Context {
  const transaction = new Transaction(state);
  const isInternal = session === INTERNAL_SESSION;
  const { ordinal, origin } = isInternal
    ? { ordinal: 0, origin: 0 }
    : openSessionOf(transaction, session);
  const { at } = wanted;
  const volume = at === undefined ? presentTree(transaction, home) : treeAt(transaction, home, at);
  const context: Context = {
    transaction,
    volume,
    home,
    session,
    // Queries have no sequence number. One that was sent before a rollback was acknowledged sees
    // the current state; the caller must allow for that.
    sequence: Number.MAX_SAFE_INTEGER,
    ordinal,
    origin,
    nowNs: 0n,
  };
  if (home === 0) throw new HoldfastError('ENOENT', 'volume 0 has no records');
  volumeOf(context);
  if (!isInternal) {
    checkReachable({ transaction, volume: presentTree(transaction, home) });
    checkGcWatermark(context);
    if (at === undefined) refuseDisplaced(context);
  }
  if (!isSeenOutside(wanted) && isOutside(context)) throw new HoldfastError('DELEGATED');
  if (isOfBase(wanted) && !isInternal) {
    throw new HoldfastError('FORBIDDEN', 'only leaders of other shards may query this');
  }
  if (at !== undefined) {
    checkShown(transaction, { ...context, at }, wanted);
    return { ...context, at, transaction: new PastReader(state, at) };
  }
  return context;
}

function isOfBase(wanted: View): wanted is BaseView {
  return wanted.view === 'base-records' || wanted.view === 'base-range';
}

/**
 * Throws ESTALE unless the queried snapshot still has its name, or is held by the clone that asks.
 */
function checkShown(
  transaction: Transaction,
  { volume, at }: Pick<Context, 'volume'> & { readonly at: number },
  wanted: View,
): void {
  if (isOfBase(wanted)) checkHolder(transaction, { volume, at, by: wanted.by });
  else snapshotRecordOf(transaction, volume, at);
}

function answerOf(
  state: StateSource,
  context: Context,
  wanted: View,
): Answer<View['view']> | Promise<Answer<View['view']>> {
  if (isWatchView(wanted)) return answerWatcher(state, context, wanted);
  switch (wanted.view) {
    case 'lookup':
      return lookup(context, wanted);
    case 'attributes':
      checkVolumeName(context, wanted.volumeName);
      return { attributes: withCaching(context, attributesOf(inodeOf(context, wanted.ino))) };
    case 'read-directory':
      return listEntries(state, context, wanted);
    case 'read-link':
      return readLink(context, wanted);
    case 'xattr':
      return xattr(context, wanted);
    case 'xattr-names':
      return { names: shown(context, wanted).map(([name]) => name) };
    case 'extents':
      return extents(context, wanted);
    case 'data-ranges':
      return dataRanges(state, context, wanted);
    case 'seek':
      return seek(state, context, wanted);
    case 'snapshot-space':
      return snapshotSpace(state, context, wanted.at ?? 0);
    case 'difference':
      return difference(state, context, wanted);
    case 'changed-ranges':
      return changedRanges(state, context, wanted);
    case 'snapshots':
      return listSnapshots(state, context.home, wanted);
    case 'generation':
      return { generation: volumeOf(context).generation, depth: depthOf(context) };
    case 'test-lock': {
      if (context.at !== undefined) return {};
      const found = conflictingLock(context, wanted.ino, wanted.lock);
      if (found.conflict === undefined) return {};
      const isOwn = holdersOf(context, wanted).every(({ session }) => session === context.session);
      return isOwn ? { ...found, isOwn } : found;
    }
    case 'wait-for-lock': {
      const { conflict, isOnOtherHost } = conflictingLock(context, wanted.ino, wanted.lock);
      return { isFree: conflict === undefined || isOnOtherHost === true };
    }
    case 'shared-memory':
      return sharedMemoryUses(state, context, wanted);
    case 'base-records':
      return baseRecords(state, context, wanted);
    case 'base-range':
      return baseRange(state, context, wanted);
    case 'records':
      return recordsFrom(state, context, wanted);
    case 'known-chunks':
    case 'ended-sessions':
      throw new HoldfastError('INTERNAL', 'this is not a query of a volume');
    case 'chunks':
      return volumeChunks(state, context, wanted);
    case 'chunk-users':
      return chunkUsers(state, context, wanted);
    case 'space':
      return space(state, context);
    case 'stored-bytes':
      return storedBytes(state, context);
    case 'parent':
      return { parent: directoryOf(context, wanted.ino).record.parent };
  }
}

/** A remote base stands for the bases that its snapshot had too, while those count against a limit. */
function depthOf(context: Context): number {
  const { transaction, volume } = context;
  return countersOf(transaction).level < 4
    ? volumeOf(context).depth
    : basesOf(transaction, volume).length;
}

function lookup(context: Context, { parent, name }: Of<'lookup'>): Answer<'lookup'> {
  directoryOf(context, parent);
  checkName(name);
  const entry = entryOf(context, { parent, name });
  return { attributes: withCachingOfName(context, attributesOf(inodeOf(context, entry.ino))) };
}

function readLink(context: Context, { ino }: Of<'read-link'>): Answer<'read-link'> {
  const { record } = inodeOf(context, ino);
  if (record.kind !== 'symlink') throw new HoldfastError('EINVAL', 'not a symbolic link');
  return { target: record.target };
}

function shown(context: Context, { ino }: Of<'xattr' | 'xattr-names'>): Xattrs {
  const { record } = inodeOf(context, ino);
  return shownXattrs(xattrsOf(context, ino), record);
}

function xattr(context: Context, wanted: Of<'xattr'>): Answer<'xattr'> {
  const entry = shown(context, wanted).find(([name]) => name === wanted.name);
  if (entry === undefined) throw new HoldfastError('ENODATA');
  return { value: entry[1] };
}

function extents(context: Context, { ino, offset, length }: Of<'extents'>): Answer<'extents'> {
  const inode = fileOf(context, ino);
  const { size, contentVersion } = inode.record;
  const { transaction, volume } = context;
  const to = Math.min(size, offset + length);
  const found =
    offset >= to
      ? []
      : extentsBetween(transaction, { volume, inode: inode.record }, { from: offset, to });
  return { attributes: withCaching(context, attributesOf(inode)), extents: found, contentVersion };
}

async function space(state: StateSource, context: Context): Promise<Answer<'space'>> {
  if (context.at !== undefined) {
    const { usedBytes, usedInodes } = snapshotRecordOf(
      context.transaction,
      context.volume,
      context.at,
    );
    return { usedBytes, usedInodes, quotaBytes: 0, quotaInodes: 0 };
  }
  const { usedBytes, usedInodes, quotaBytes, quotaInodes } = volumeOf(context);
  const now = { usedBytes, usedInodes, quotaBytes, quotaInodes };
  // A clone's cuts are not freed before all of its base is here.
  if (quotaBytes === 0 || context.transaction.restsOnPart(context.volume)) return now;
  const { from, to } = shardKindRange('contentCut', context.volume);
  for await (const _ of state.scan(from, to, 1)) return { ...now, isShrinking: true };
  return now;
}
