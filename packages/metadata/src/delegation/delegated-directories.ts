/**
 * Directories that one session each changes without telling at once, while other hosts use the rest of the volume. None
 * lies in another one. What lies below one is told by the parents that inodes know.
 * A single file can be held too. It counts as a directory with nothing in it, wherever directories are named as held.
 * A file that has, or had, names in several directories knows no parent, so only the shard changes it.
 * A removed file that the holder still has open stays in its last directory, until that is removed too.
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
import { hasUncachedNames, partWith } from '../no-cache/subtrees.ts';
import { isOpen } from '../sessions/open-sessions.ts';
import type { DelegatedDirectories } from './delegation-record.ts';
import { ownHold, type Visitor } from './own-delegation.ts';

/** A directory and the session that holds it. */
export interface DirectoryHold {
  readonly session: SessionId;
  readonly directory: InodeNumber;
}

const REMOVES_NAME: ReadonlySet<Operation['op']> = new Set(['rename', 'rmdir', 'unlink']);

/** What open sessions hold of a volume. */
export function openHolds(context: InVolume): readonly DelegatedDirectories[] {
  const { heldDirectories } = volumeOf(context);
  return heldDirectories.filter(({ holder }) => isOpen(context, holder));
}

/** An inode and the directories in which it lies, the nearest first, without the root. */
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

/** Which of some directories an inode lies in, or is. */
function oneAround(
  context: InVolume,
  ino: InodeNumber,
  directories: readonly InodeNumber[],
): InodeNumber | undefined {
  return wayUp(context, ino).find((at) => directories.includes(at));
}

/**
 * Which of some holds has an inode. None has a removed file that its holder has closed: that may be gone by the time the shard
 * judges a batch, and others who still use it are not to disturb the holder.
 */
function holdWith(
  { transaction, volume }: InVolume,
  ino: InodeNumber,
  holds: readonly DelegatedDirectories[],
): HeldPlace | undefined {
  const hold = holdAround({ transaction, volume }, ino, holds);
  if (hold === undefined) return undefined;
  return isLeftToOthers({ transaction, volume, ordinal: hold.holder }, ino) ? undefined : hold;
}

/** The hold in which an inode lies, or which it is. */
function holdAround(
  context: InVolume,
  ino: InodeNumber,
  holds: readonly DelegatedDirectories[],
): HeldPlace | undefined {
  for (const directory of wayUp(context, ino)) {
    const hold = holds.find(({ directories }) => directories.includes(directory));
    if (hold !== undefined) return { holder: hold.holder, directory };
  }
  return undefined;
}

/** Undefined: there is no such inode. */
export function inodeRecordOf(
  { transaction, volume }: InVolume,
  ino: InodeNumber,
): InodeRecord | undefined {
  return transaction.read(INODE, inodeKey(volume, ino));
}

/** The names that an operation looks up, and the inodes that it is about besides; undefined: the whole volume. */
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

/** The inodes that an operation changes or tells of, the directories of names first. */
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
 * Whether all that a session's operation is about lies in what it holds itself. DELEGATED, with the `holds` in its
 * way, when some of it lies in what others hold.
 */
export function isInOwnHold(context: Visitor, operation: Operation): boolean {
  const holds = openHolds(context);
  if (holds.length === 0) return false;
  const about = aboutOf(operation);
  if (about === undefined) {
    checkHeldDirectories(context);
    return false;
  }
  const around = [...inodesOf(context, about)].map((ino) => holdWith(context, ino, holds));
  const touched = around.filter((hold) => hold !== undefined);
  const moved = movedBy(context, operation, holds);
  refuse(context, [...touched, ...moved].filter(isOfOthers(context)));
  // Who moves or removes one gives it back before, or has forgotten that it holds it. It must not come to lie in another.
  for (const { holder, directory } of moved) returnDirectories(context, holder, [directory]);
  return around.every((hold) => hold !== undefined) && !setsRightsOfPart(context, operation);
}

/** Whether an operation changes files, and only such as no host caches. */
export function isAllUncached(context: Visitor, operation: Operation): boolean {
  if (volumeOf(context).uncached.length === 0 || !mayBeSentLater(operation)) return false;
  if (changesRightsOfCachedName(context, operation)) return false;
  const about = aboutOf(operation);
  const isUncached = (ino: InodeNumber): boolean => partWith(context, ino) !== undefined;
  return (
    about !== undefined &&
    inodesOf(context, about).every(isUncached) &&
    inodesAt(context, about.places).every((ino) => hasUncachedNames(context, ino))
  );
}

function changesRightsOfCachedName(context: InVolume, operation: Operation): boolean {
  return (
    'ino' in operation &&
    changesRights(context, operation) &&
    !hasUncachedNames(context, operation.ino)
  );
}

/** Other hosts may have cached the name of an uncached file even while it is held. */
function setsRightsOfPart(context: InVolume, operation: Operation): boolean {
  return (
    'ino' in operation &&
    volumeOf(context).uncached.some(({ ino }) => ino === operation.ino) &&
    changesRights(context, operation)
  );
}

/** The held directories that an operation moves or removes, by themselves or with one in which they lie. */
function movedBy(
  context: InVolume,
  operation: Operation,
  holds: readonly DelegatedDirectories[],
): readonly HeldPlace[] {
  if (operation.op === 'link')
    return placesAmong(holds, (directory) => directory === operation.ino);
  if (!REMOVES_NAME.has(operation.op)) return [];
  const named = (aboutOf(operation)?.places ?? []).flatMap(
    (place) => findEntry(context, place)?.ino ?? [],
  );
  // No hold lies in another one, so most changes need not go through all of them.
  const mayBeAbove = (ino: InodeNumber): boolean =>
    inodeRecordOf(context, ino)?.kind === 'directory' &&
    holdAround(context, ino, holds) === undefined;
  const directories = named.filter(mayBeAbove);
  const isAround = (directory: InodeNumber): boolean =>
    directories.length > 0 && oneAround(context, directory, directories) !== undefined;
  return placesAmong(holds, (directory) => named.includes(directory) || isAround(directory));
}

interface HeldPlace {
  readonly holder: number;
  readonly directory: InodeNumber;
}

function placesAmong(
  holds: readonly DelegatedDirectories[],
  isWanted: (directory: InodeNumber) => boolean = () => true,
): readonly HeldPlace[] {
  return holds.flatMap(({ holder, directories }) =>
    directories.filter(isWanted).map((directory) => ({ holder, directory })),
  );
}

const isOfOthers =
  ({ ordinal }: Pick<Context, 'ordinal'>) =>
  ({ holder }: Pick<HeldPlace, 'holder'>): boolean =>
    holder !== ordinal;

function refuse(context: InVolume, places: readonly HeldPlace[]): void {
  if (places.length === 0) return;
  throw new HoldfastError('DELEGATED', undefined, { detail: { holds: holdsAt(context, places) } });
}

function holdsAt({ transaction }: InVolume, places: readonly HeldPlace[]): DirectoryHold[] {
  const holders = new Map(places.map(({ directory, holder }) => [directory, holder]));
  return [...holders].flatMap(([directory, holder]) => {
    const session = transaction.read(SESSION_ID, ordinalKey(holder))?.session;
    return session === undefined ? [] : [{ session, directory }];
  });
}

/** What any session holds below a directory. */
export function holdsBelow(context: InVolume, top: InodeNumber): readonly DirectoryHold[] {
  const isBelow = (directory: InodeNumber): boolean =>
    top === ROOT_INODE || oneAround(context, directory, [top]) !== undefined;
  return holdsAt(context, placesAmong(openHolds(context), isBelow));
}

/** Whether other sessions hold directories of the volume. */
export function isHeldByOthers(context: Visitor): boolean {
  return openHolds(context).some(({ holder }) => holder !== context.ordinal);
}

/** Refuses with DELEGATED while others hold any directory of the volume. */
export function checkHeldDirectories(context: Visitor): void {
  refuse(context, placesAmong(openHolds(context).filter(isOfOthers(context))));
}

/** The same for those of the session itself, too. */
export function checkNothingHeld(context: InVolume): void {
  refuse(context, placesAmong(openHolds(context)));
}

/** The same for what any session holds in a part of the volume. */
export function checkHeldIn(context: InVolume, part: NoCacheSubtree): void {
  const isIn = (directory: InodeNumber): boolean =>
    partWith(context, directory, [part]) !== undefined;
  refuse(context, placesAmong(openHolds(context), isIn));
}

/** The same for one inode that is held by itself. */
export function checkNotHeld(context: InVolume, ino: InodeNumber): void {
  refuse(
    context,
    placesAmong(openHolds(context), (directory) => directory === ino),
  );
}

/** What has to be given back before another session may see what a look asks for. */
export function holdsToAsk(context: Visitor, wanted: View): readonly DirectoryHold[] {
  const holds = openHolds(context).filter(isOfOthers(context));
  if (holds.length === 0) return [];
  const seen = seenBy(context, wanted)?.map((ino) => holdWith(context, ino, holds)?.directory);
  const listed = listedWithAttributes(wanted);
  const isSeen = (directory: InodeNumber): boolean =>
    seen === undefined ||
    seen.includes(directory) ||
    (listed !== undefined && inodeRecordOf(context, directory)?.parent === listed);
  return holdsAt(context, placesAmong(holds, isSeen));
}

/** The directory of a listing that needs the attributes of all its entries. */
function listedWithAttributes(wanted: View): InodeNumber | undefined {
  return wanted.view === 'read-directory' && wanted.leavesHolds !== true ? wanted.ino : undefined;
}

/** The directories and single files that any session holds, without what lies below them. */
export function heldInodes(context: InVolume): ReadonlySet<InodeNumber> {
  return new Set(openHolds(context).flatMap(({ directories }) => directories));
}

/** The inodes that a look tells of; undefined: of any. */
function seenBy(context: Visitor, wanted: View): readonly InodeNumber[] | undefined {
  if (wanted.view === 'lookup') {
    const entry = findEntry(context, wanted);
    return entry === undefined ? [wanted.parent] : [wanted.parent, entry.ino];
  }
  return 'ino' in wanted ? [wanted.ino] : undefined;
}

/** Some inodes, and all directories in which they lie, without the root. */
export function withAllAround(context: InVolume, inodes: readonly InodeNumber[]): Set<InodeNumber> {
  return new Set(inodes.flatMap((ino) => [...wayUp(context, ino)]));
}

/** A session gives back some directories, or all. Without effect for those that it does not hold. */
export function returnDirectories(
  context: InVolume,
  holder: number,
  some?: readonly InodeNumber[],
): void {
  const { heldDirectories } = volumeOf(context);
  if (!heldDirectories.some((one) => one.holder === holder)) return;
  const left = heldDirectories.flatMap((one) => {
    if (one.holder !== holder) return [one];
    const directories = one.directories.filter(
      (other) => some !== undefined && !some.includes(other),
    );
    return directories.length === 0 ? [] : [{ ...one, directories }];
  });
  changeVolume(context, { heldDirectories: left });
}

/** Where something lies, to a session that holds directories: 'across' is partly inside, or not to be told here. */
export type Whereabouts = 'inside' | 'outside' | 'across';

/** Where the holder of directories finds what an operation is about, by what it knows of the volume. */
export function whereIs(context: Visitor, operation: Operation): Whereabouts {
  // Whoever else has them open, this only takes the session off their lists.
  if (operation.op === 'release-orphans') return 'inside';
  const about = aboutOf(operation);
  if (about === undefined) return 'across';
  const { directories = [] } = ownHold(context) ?? {};
  // A second name ends the hold of a file, so it is given back before.
  if (operation.op === 'link' && directories.includes(operation.ino)) return 'across';
  const { places, inodes } = about;
  const first = [...inodes, ...places.map(({ parent }) => parent)];
  const isInside = insideOf(context);
  if (first.some(isInside))
    return [...inodesOf(context, about)].every(isInside) ? 'inside' : 'across';
  // If its name leads to a hold, it is only refused. Finding that out would take the record of each held directory.
  if (operation.op === 'create' && operation.exclusive) return 'outside';
  // Other hosts change names above what is held, so these may be out of date here. Those that lead to it cannot be: it is
  // recalled before one of them changes.
  const above = withAllAround(context, directories).add(ROOT_INODE);
  const leadsToHeld = (place: Place): boolean => {
    const entry = above.has(place.parent) ? findEntry(context, place) : undefined;
    return entry !== undefined && above.has(entry.ino);
  };
  return places.some(leadsToHeld) ? 'across' : 'outside';
}

/**
 * The same for what a look sees. 'outside': the shard can answer it, whatever the session has not sent yet. Only a name may
 * then still lead to something that is held.
 */
export function whereIsSeen(context: Visitor, wanted: View): Whereabouts {
  const isInside = insideOf(context);
  if (wanted.view === 'lookup' && !isInside(wanted.parent))
    return mayHaveLeft(context, wanted.parent) ? 'across' : 'outside';
  if (seenBy(context, wanted)?.every(isInside) === true) return 'inside';
  if (!('ino' in wanted) || mayHaveLeft(context, wanted.ino)) return 'across';
  if (listedWithAttributes(wanted) === undefined) return 'outside';
  const own = ownHold(context)?.directories ?? [];
  return own.some((one) => inodeRecordOf(context, one)?.parent === wanted.ino)
    ? 'across'
    : 'outside';
}

/** What has no parent or no name may have been inside until a change that is not sent yet. */
function mayHaveLeft(context: InVolume, ino: InodeNumber): boolean {
  const record = inodeRecordOf(context, ino);
  return record === undefined || record.parent === 0 || record.nlink === 0;
}

/** Which of the directories that a session holds an operation changes, moves or removes. */
export function ownDirectoriesAt(context: Visitor, operation: Operation): readonly InodeNumber[] {
  const { directories = [] } = ownHold(context) ?? {};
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

/** Which of the directories that a session holds an inode lies in, or is. */
export function ownDirectoryWith(context: Visitor, ino: InodeNumber): InodeNumber | undefined {
  return oneAround(context, ino, ownHold(context)?.directories ?? []);
}

function insideOf(context: Visitor): (ino: InodeNumber) => boolean {
  const own = ownHold(context);
  const holds = own === undefined ? [] : [own];
  return (ino) => holdWith(context, ino, holds) !== undefined;
}
