/**
 * Subtree delegations: directories that one session each changes with write-back, while other hosts
 * use the rest of the volume. They never nest. Whether an inode is inside one follows from its
 * chain of parents.
 *
 * A single file can be delegated too, and then counts as an empty delegated directory. A file that
 * has, or had, names in several directories has no parent, so only the shard changes it. A removed
 * file that the holder still has open stays in its last directory until that is removed too.
 */
import {
  HoldfastError,
  type InodeNumber,
  LIMITS,
  mayBeSentLater,
  type NoCacheSubtree,
  type Operation,
  ROOT_INODE,
  type SessionId,
  type View,
} from '@holdfast/protocol';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';
import { inodeKey, ordinalKey } from '../format/keys.ts';
import { INODE, type InodeRecord } from '../format/records.ts';
import { SESSION_ID } from '../format/shard-records.ts';
import { findEntry, type Place } from '../namespace/dentries.ts';
import { isLeftToOthers } from '../namespace/orphan-inodes.ts';
import { changesRights } from '../no-cache/rights.ts';
import { hasNoCacheNames, partWith } from '../no-cache/subtrees.ts';
import { isOpen } from '../sessions/open-sessions.ts';
import type { DelegatedDirectories } from './delegation-record.ts';
import { ownDelegation, type Visitor } from './own-delegation.ts';

/** A delegated directory and the session that has the delegation. */
export interface SubtreeDelegation {
  readonly session: SessionId;
  readonly directory: InodeNumber;
}

const REMOVES_NAME: ReadonlySet<Operation['op']> = new Set(['rename', 'rmdir', 'unlink']);

/** The subtree delegations of open sessions in a volume. */
export function subtreeDelegations(context: InVolume): readonly DelegatedDirectories[] {
  const { delegatedDirectories } = volumeOf(context);
  return delegatedDirectories.filter(({ holder }) => isOpen(context, holder));
}

/** Yields an inode and its ancestors, nearest first, without the root. */
export function* wayUp(context: InVolume, ino: InodeNumber): Generator<InodeNumber> {
  let at = ino;
  for (let depth = 0; at !== ROOT_INODE && depth <= LIMITS.directoryDepthMax; depth++) {
    const inode = inodeRecordOf(context, at);
    if (inode === undefined || inode.parent === 0) return;
    if (inode.nlink === 0 && inode.kind === 'directory') return;
    yield at;
    at = inode.parent;
  }
}

/** The nearest of `directories` that is the inode itself or an ancestor of it. */
function oneAround(
  context: InVolume,
  ino: InodeNumber,
  directories: readonly InodeNumber[],
): InodeNumber | undefined {
  return wayUp(context, ino).find((at) => directories.includes(at));
}

/**
 * The delegation among `subtrees` that covers an inode. None covers a removed file that the holder has
 * closed: it may be gone when the shard applies a batch, and others who still use it should not
 * disturb the holder.
 */
function delegationWith(
  { transaction, volume }: InVolume,
  ino: InodeNumber,
  subtrees: readonly DelegatedDirectories[],
): DelegatedPlace | undefined {
  const delegation = delegationAround({ transaction, volume }, ino, subtrees);
  if (delegation === undefined) return undefined;
  return isLeftToOthers({ transaction, volume, ordinal: delegation.holder }, ino)
    ? undefined
    : delegation;
}

/** The delegation whose top is the inode itself or an ancestor of it. */
function delegationAround(
  context: InVolume,
  ino: InodeNumber,
  subtrees: readonly DelegatedDirectories[],
): DelegatedPlace | undefined {
  for (const directory of wayUp(context, ino)) {
    const delegation = subtrees.find(({ directories }) => directories.includes(directory));
    if (delegation !== undefined) return { holder: delegation.holder, directory };
  }
  return undefined;
}

/** An inode's record; undefined if there is no such inode. */
export function inodeRecordOf(
  { transaction, volume }: InVolume,
  ino: InodeNumber,
): InodeRecord | undefined {
  return transaction.read(INODE, inodeKey(volume, ino));
}

/** The names and inodes that an operation addresses; undefined if it addresses the whole volume. */
function aboutOf(
  operation: Operation,
): { readonly places: readonly Place[]; readonly inodes: readonly InodeNumber[] } | undefined {
  switch (operation.op) {
    case 'create':
    case 'unlink':
    case 'rmdir':
      return { places: [operation], inodes: [] };
    case 'link':
      return { places: [operation], inodes: [operation.ino] };
    case 'rename': {
      const to = { parent: operation.newParent, name: operation.newName };
      return { places: [operation, to], inodes: [] };
    }
    case 'note-accesses':
      return { places: [], inodes: operation.accesses.map(({ ino }) => ino) };
    default:
      return 'ino' in operation ? { places: [], inodes: [operation.ino] } : undefined;
  }
}

/** The inodes that an operation changes or reports. Directories come before their entries. */
function* inodesOf(
  context: InVolume,
  { places, inodes }: NonNullable<ReturnType<typeof aboutOf>>,
): Generator<InodeNumber> {
  yield* inodes;
  for (const { parent } of places) yield parent;
  yield* inodesAt(context, places);
}

function* inodesAt(context: InVolume, places: readonly Place[]): Generator<InodeNumber> {
  for (const place of places) {
    const entry = findEntry(context, place);
    if (entry !== undefined) yield entry.ino;
  }
}

/**
 * Whether an operation lies entirely within the session's own subtree delegations. Throws
 * DELEGATED, with the conflicting `subtrees`, if it touches those of other sessions.
 */
export function isInOwnDelegation(context: Visitor, operation: Operation): boolean {
  const subtrees = subtreeDelegations(context);
  if (subtrees.length === 0) return false;
  const about = aboutOf(operation);
  if (about === undefined) {
    checkDelegatedDirectories(context);
    return false;
  }
  const around = [...inodesOf(context, about)].map((ino) => delegationWith(context, ino, subtrees));
  const touched = around.filter((delegation) => delegation !== undefined);
  const moved = movedBy(context, operation, subtrees);
  refuse(context, [...touched, ...moved].filter(isOfOthers(context)));
  // Clients return a delegated directory before they rename or remove it. Revoke any that is left,
  // so that delegations never nest.
  for (const { holder, directory } of moved) returnDirectories(context, holder, [directory]);
  return (
    around.every((delegation) => delegation !== undefined) && !setsRightsOfPart(context, operation)
  );
}

/** Whether an operation changes files, and only those in no-cache subtrees. */
export function isAllNoCache(context: Visitor, operation: Operation): boolean {
  if (volumeOf(context).noCache.length === 0 || !mayBeSentLater(operation)) return false;
  if (changesRightsOfCachedName(context, operation)) return false;
  const about = aboutOf(operation);
  const isNoCache = (ino: InodeNumber): boolean => partWith(context, ino) !== undefined;
  return (
    about !== undefined &&
    inodesOf(context, about).every(isNoCache) &&
    inodesAt(context, about.places).every((ino) => hasNoCacheNames(context, ino))
  );
}

function changesRightsOfCachedName(context: InVolume, operation: Operation): boolean {
  return (
    'ino' in operation &&
    changesRights(context, operation) &&
    !hasNoCacheNames(context, operation.ino)
  );
}

/** Other hosts may have cached the name of a no-cache file even while it is delegated. */
function setsRightsOfPart(context: InVolume, operation: Operation): boolean {
  return (
    'ino' in operation &&
    volumeOf(context).noCache.some(({ ino }) => ino === operation.ino) &&
    changesRights(context, operation)
  );
}

/** The delegated directories that an operation moves or removes, directly or with an ancestor. */
function movedBy(
  context: InVolume,
  operation: Operation,
  subtrees: readonly DelegatedDirectories[],
): readonly DelegatedPlace[] {
  if (operation.op === 'link')
    return placesAmong(subtrees, (directory) => directory === operation.ino);
  if (!REMOVES_NAME.has(operation.op)) return [];
  const named = (aboutOf(operation)?.places ?? []).flatMap(
    (place) => findEntry(context, place)?.ino ?? [],
  );
  // Delegations never nest, so most changes need not check all of them.
  const mayBeAbove = (ino: InodeNumber): boolean =>
    inodeRecordOf(context, ino)?.kind === 'directory' &&
    delegationAround(context, ino, subtrees) === undefined;
  const directories = named.filter(mayBeAbove);
  const isAround = (directory: InodeNumber): boolean =>
    directories.length > 0 && oneAround(context, directory, directories) !== undefined;
  return placesAmong(subtrees, (directory) => named.includes(directory) || isAround(directory));
}

interface DelegatedPlace {
  readonly holder: number;
  readonly directory: InodeNumber;
}

function placesAmong(
  subtrees: readonly DelegatedDirectories[],
  isWanted: (directory: InodeNumber) => boolean = () => true,
): readonly DelegatedPlace[] {
  return subtrees.flatMap(({ holder, directories }) =>
    directories.filter(isWanted).map((directory) => ({ holder, directory })),
  );
}

const isOfOthers =
  ({ ordinal }: Pick<Context, 'ordinal'>) =>
  ({ holder }: Pick<DelegatedPlace, 'holder'>): boolean =>
    holder !== ordinal;

function refuse(context: InVolume, places: readonly DelegatedPlace[]): void {
  if (places.length === 0) return;
  throw new HoldfastError('DELEGATED', undefined, {
    detail: { subtrees: delegationsAt(context, places) },
  });
}

function delegationsAt(
  { transaction }: InVolume,
  places: readonly DelegatedPlace[],
): SubtreeDelegation[] {
  const holders = new Map(places.map(({ directory, holder }) => [directory, holder]));
  return [...holders].flatMap(([directory, holder]) => {
    const session = transaction.read(SESSION_ID, ordinalKey(holder))?.session;
    return session === undefined ? [] : [{ session, directory }];
  });
}

/** The subtree delegations of all sessions at or below a directory. */
export function delegationsBelow(
  context: InVolume,
  top: InodeNumber,
): readonly SubtreeDelegation[] {
  const isBelow = (directory: InodeNumber): boolean =>
    top === ROOT_INODE || oneAround(context, directory, [top]) !== undefined;
  return delegationsAt(context, placesAmong(subtreeDelegations(context), isBelow));
}

/** Whether other sessions have subtree delegations in the volume. */
export function isDelegatedToOthers(context: Visitor): boolean {
  return subtreeDelegations(context).some(({ holder }) => holder !== context.ordinal);
}

/** Throws DELEGATED while another session has a subtree delegation in the volume. */
export function checkDelegatedDirectories(context: Visitor): void {
  refuse(context, placesAmong(subtreeDelegations(context).filter(isOfOthers(context))));
}

/**
 * Throws DELEGATED while any session, including this one, has a subtree delegation in the volume.
 */
export function checkNothingDelegated(context: InVolume): void {
  refuse(context, placesAmong(subtreeDelegations(context)));
}

/** Throws DELEGATED while any session has a subtree delegation within `part`. */
export function checkDelegatedIn(context: InVolume, part: NoCacheSubtree): void {
  const isIn = (directory: InodeNumber): boolean =>
    partWith(context, directory, [part]) !== undefined;
  refuse(context, placesAmong(subtreeDelegations(context), isIn));
}

/** Throws DELEGATED while the inode is the top of a subtree delegation. */
export function checkNotDelegated(context: InVolume, ino: InodeNumber): void {
  refuse(
    context,
    placesAmong(subtreeDelegations(context), (directory) => directory === ino),
  );
}

/** The subtree delegations of other sessions that must be recalled before a query is answered. */
export function delegationsToRecall(context: Visitor, wanted: View): readonly SubtreeDelegation[] {
  const subtrees = subtreeDelegations(context).filter(isOfOthers(context));
  if (subtrees.length === 0) return [];
  const seen = seenBy(context, wanted)?.map(
    (ino) => delegationWith(context, ino, subtrees)?.directory,
  );
  const listed = listedWithAttributes(wanted);
  const isSeen = (directory: InodeNumber): boolean =>
    seen === undefined ||
    seen.includes(directory) ||
    (listed !== undefined && inodeRecordOf(context, directory)?.parent === listed);
  return delegationsAt(context, placesAmong(subtrees, isSeen));
}

/** The directory of a listing that needs the attributes of all its entries. */
function listedWithAttributes(wanted: View): InodeNumber | undefined {
  return wanted.view === 'read-directory' && wanted.leavesDelegations !== true
    ? wanted.ino
    : undefined;
}

/** The tops of all subtree delegations, both directories and single files. */
export function delegatedInodes(context: InVolume): ReadonlySet<InodeNumber> {
  return new Set(subtreeDelegations(context).flatMap(({ directories }) => directories));
}

/** The inodes that a query reports on; undefined if it may be any. */
function seenBy(context: Visitor, wanted: View): readonly InodeNumber[] | undefined {
  if (wanted.view === 'lookup') {
    const entry = findEntry(context, wanted);
    return entry === undefined ? [wanted.parent] : [wanted.parent, entry.ino];
  }
  return 'ino' in wanted ? [wanted.ino] : undefined;
}

/** The given inodes and all their ancestors, without the root. */
export function withAllAround(context: InVolume, inodes: readonly InodeNumber[]): Set<InodeNumber> {
  return new Set(inodes.flatMap((ino) => [...wayUp(context, ino)]));
}

/**
 * Ends a session's delegations of `some` directories, or of all. Ignores those that it does not
 * have.
 */
export function returnDirectories(
  context: InVolume,
  holder: number,
  some?: readonly InodeNumber[],
): void {
  const { delegatedDirectories } = volumeOf(context);
  if (!delegatedDirectories.some((one) => one.holder === holder)) return;
  const left = delegatedDirectories.flatMap((one) => {
    if (one.holder !== holder) return [one];
    const directories = one.directories.filter(
      (other) => some !== undefined && !some.includes(other),
    );
    return directories.length === 0 ? [] : [{ ...one, directories }];
  });
  changeVolume(context, { delegatedDirectories: left });
}

/**
 * Where something lies relative to a session's subtree delegations. 'across' means partly inside,
 * or not decidable locally.
 */
export type Whereabouts = 'inside' | 'outside' | 'across';

/**
 * Where an operation lies relative to the session's subtree delegations, judged from its local copy
 * of the volume.
 */
export function whereIs(context: Visitor, operation: Operation): Whereabouts {
  // This only removes the session from the orphans' holders, whoever else has them open.
  if (operation.op === 'release-orphans') return 'inside';
  const about = aboutOf(operation);
  if (about === undefined) return 'across';
  const { directories = [] } = ownDelegation(context) ?? {};
  // A second name ends the delegation of a file, so the delegation must be returned first.
  if (operation.op === 'link' && directories.includes(operation.ino)) return 'across';
  const { places, inodes } = about;
  const first = [...inodes, ...places.map(({ parent }) => parent)];
  const isInside = insideOf(context);
  if (first.some(isInside))
    return [...inodesOf(context, about)].every(isInside) ? 'inside' : 'across';
  // If the name leads to a delegation, the create merely fails. Finding that out would need the
  // record of every delegated directory.
  if (operation.op === 'create' && operation.exclusive) return 'outside';
  // Other hosts change names above the delegations, so the local copy of those may be stale. The
  // names on the path to a delegation cannot be: it is recalled before one of them changes.
  const above = withAllAround(context, directories).add(ROOT_INODE);
  const leadsToDelegated = (place: Place): boolean => {
    const entry = above.has(place.parent) ? findEntry(context, place) : undefined;
    return entry !== undefined && above.has(entry.ino);
  };
  return places.some(leadsToDelegated) ? 'across' : 'outside';
}

/**
 * Like {@link whereIs}, for a query. 'outside' means that the shard can answer it without a
 * write-back first, although a name may still lead to a delegated inode.
 */
export function whereIsSeen(context: Visitor, wanted: View): Whereabouts {
  const isInside = insideOf(context);
  if (wanted.view === 'lookup' && !isInside(wanted.parent))
    return mayHaveLeft(context, wanted.parent) ? 'across' : 'outside';
  if (seenBy(context, wanted)?.every(isInside) === true) return 'inside';
  if (!('ino' in wanted) || mayHaveLeft(context, wanted.ino)) return 'across';
  if (listedWithAttributes(wanted) === undefined) return 'outside';
  const own = ownDelegation(context)?.directories ?? [];
  return own.some((one) => inodeRecordOf(context, one)?.parent === wanted.ino)
    ? 'across'
    : 'outside';
}

/**
 * An inode without a parent or name may have been inside until a change that is not written back
 * yet.
 */
function mayHaveLeft(context: InVolume, ino: InodeNumber): boolean {
  const record = inodeRecordOf(context, ino);
  return record === undefined || record.parent === 0 || record.nlink === 0;
}

/** The session's delegated directories that an operation changes, moves or removes. */
export function ownDirectoriesAt(context: Visitor, operation: Operation): readonly InodeNumber[] {
  const { directories = [] } = ownDelegation(context) ?? {};
  const about = aboutOf(operation);
  if (about === undefined) return directories;
  const changed = [...about.inodes, ...about.places.map(({ parent }) => parent)].map((ino) =>
    oneAround(context, ino, directories),
  );
  const above = withAllAround(context, directories).add(ROOT_INODE);
  const named = about.places
    .filter(({ parent }) => above.has(parent))
    .flatMap((place) => findEntry(context, place)?.ino ?? []);
  return directories.filter(
    (one) => changed.includes(one) || oneAround(context, one, named) !== undefined,
  );
}

/** The session's delegated directory that is the inode itself or an ancestor of it. */
export function ownDirectoryWith(context: Visitor, ino: InodeNumber): InodeNumber | undefined {
  return oneAround(context, ino, ownDelegation(context)?.directories ?? []);
}

function insideOf(context: Visitor): (ino: InodeNumber) => boolean {
  const own = ownDelegation(context);
  const subtrees = own === undefined ? [] : [own];
  return (ino) => delegationWith(context, ino, subtrees) !== undefined;
}
