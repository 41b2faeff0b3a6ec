/**
 * Directories that one session each changes without telling at once, while other hosts use the rest of the volume. None
 * lies in another one. What lies below one is told by the parents that inodes know.
 * A single file can be held too. It counts as a directory with nothing in it, wherever directories are named as held.
 * A file with names in several directories is held while one session holds all of these, and the file knows them.
 * A removed file that the holder still has open stays in its last directory, until that is removed too.
 */
import {
  HoldfastError,
  type InodeNumber,
  LIMITS,
  mayBeSentLater,
  type Operation,
  ROOT_INODE,
  type SessionId,
  type UncachedPart,
  type View,
} from '@holdfast/protocol';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';
import { findEntry, type Place } from '../dentries.ts';
import { inodeKey, ordinalKey } from '../keys.ts';
import { isOpen } from '../open-sessions.ts';
import { isLeftToOthers } from '../orphan-inodes.ts';
import { parentsOf } from '../parents.ts';
import { INODE, type InodeRecord } from '../records.ts';
import { changesRights } from '../rights.ts';
import { SESSION_ID } from '../shard-records.ts';
import { hasUncachedNames, isDirectory, partWith } from '../uncached.ts';
import type { HeldDirectories } from './held-record.ts';
import { ownHold, type Visitor } from './own-hold.ts';
import { newShare } from './quota-shares.ts';

/** A directory and the session that holds it. */
export interface DirectoryHold {
  readonly session: SessionId;
  readonly directory: InodeNumber;
}

/** Numbers for inodes and contents that a session gets at a time; what it does not use of them is not used at all. */
const NUMBERS = 16_384;
/** The same at first in a place that others use too, which may be granted many times a second. */
const SHARED_NUMBERS = 1_024;

const REMOVES_NAME: ReadonlySet<Operation['op']> = new Set(['rename', 'rmdir', 'unlink']);

/** What open sessions hold of a volume. */
function held(context: InVolume): readonly HeldDirectories[] {
  const { heldDirectories } = volumeOf(context);
  return heldDirectories.filter(({ holder }) => isOpen(context, holder));
}

/** An inode and the directories in which it lies, the nearest first, without the root. */
function* wayUp(context: InVolume, ino: InodeNumber): Generator<InodeNumber> {
  let at = ino;
  for (let depth = 0; at !== ROOT_INODE && depth <= LIMITS.directoryDepthMax; depth++) {
    const inode = recordOf(context, at);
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
  holds: readonly HeldPlace[],
): HeldPlace | undefined {
  const { parents = [] } = recordOf({ transaction, volume }, ino) ?? {};
  const hold = holdAround({ transaction, volume }, parents.length > 0 ? parents : [ino], holds);
  if (hold === undefined) return undefined;
  return isLeftToOthers({ transaction, volume, ordinal: hold.holder }, ino) ? undefined : hold;
}

/** The hold in which the first of some inodes lies, if its holder has the others too. */
function holdAround(
  context: InVolume,
  inodes: readonly InodeNumber[],
  holds: readonly HeldPlace[],
): HeldPlace | undefined {
  const directories = holds.map(({ directory }) => directory);
  const [first, ...others] = inodes.map((ino) => {
    const around = oneAround(context, ino, directories);
    return holds.find(({ directory }) => directory === around);
  });
  if (others.length > 0 && first?.skipsLinks === true) return undefined;
  return others.every((hold) => hold?.holder === first?.holder) ? first : undefined;
}

/** Whether a file with names in these directories is held. Ended sessions count too: a holder cannot know which have ended. */
export function areHeldTogether(context: InVolume, directories: readonly InodeNumber[]): boolean {
  const holds = volumeOf(context).heldDirectories.flatMap(placesOf);
  return holds.length > 0 && holdAround(context, directories, holds) !== undefined;
}

function recordOf({ transaction, volume }: InVolume, ino: InodeNumber): InodeRecord | undefined {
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

/** The inodes that an operation changes, renames or removes, and the directories of its names. */
export function inodesChangedBy(context: InVolume, operation: Operation): readonly InodeNumber[] {
  const about = aboutOf(operation);
  return about === undefined ? [] : [...inodesOf(context, about)];
}

/**
 * Whether all that a session's operation is about lies in what it holds itself. DELEGATED, with the `holds` in its
 * way, when some of it lies in what others hold.
 */
export function isInOwnHold(context: Visitor, operation: Operation): boolean {
  const holds = held(context).flatMap(placesOf);
  if (holds.length === 0) return false;
  const about = aboutOf(operation);
  if (about === undefined) {
    refuse(context, holds.filter(isOfOthers(context)));
    return false;
  }
  const around = [...inodesOf(context, about)].map((ino) => holdWith(context, ino, holds));
  const touched = holds.filter((hold) => around.includes(hold));
  const moved = movedBy(context, operation, holds);
  refuse(context, [...new Set([...touched, ...moved])].filter(isOfOthers(context)));
  // Who moves or removes one gives it back before, or has forgotten that it holds it. It must not come to lie in another.
  for (const { holder, directory } of moved) returnDirectories(context, holder, directory);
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
  holds: readonly HeldPlace[],
): readonly HeldPlace[] {
  if (operation.op === 'link') return holds.filter(({ directory }) => directory === operation.ino);
  if (!REMOVES_NAME.has(operation.op)) return [];
  const named = (aboutOf(operation)?.places ?? []).flatMap(
    (place) => findEntry(context, place)?.ino ?? [],
  );
  const directories = named.filter((ino) => recordOf(context, ino)?.kind === 'directory');
  const isAround = (directory: InodeNumber): boolean =>
    directories.length > 0 && oneAround(context, directory, directories) !== undefined;
  return holds.filter(({ directory }) => named.includes(directory) || isAround(directory));
}

interface HeldPlace {
  readonly holder: number;
  readonly directory: InodeNumber;
  readonly skipsLinks: true | undefined;
}

function placesOf({ holder, directories, skipsLinks }: HeldDirectories): readonly HeldPlace[] {
  return directories.map((directory) => ({ holder, directory, skipsLinks }));
}

const isOfOthers =
  ({ ordinal }: Pick<Context, 'ordinal'>) =>
  ({ holder }: HeldPlace): boolean =>
    holder !== ordinal;

function refuse(context: InVolume, places: readonly HeldPlace[]): void {
  if (places.length === 0) return;
  throw new HoldfastError('DELEGATED', undefined, { detail: { holds: holdsAt(context, places) } });
}

function holdsAt({ transaction }: InVolume, places: readonly HeldPlace[]): DirectoryHold[] {
  return places.flatMap(({ holder, directory }) => {
    const session = transaction.read(SESSION_ID, ordinalKey(holder))?.session;
    return session === undefined ? [] : [{ session, directory }];
  });
}

/** What any session holds below a directory. */
export function holdsBelow(context: InVolume, top: InodeNumber): readonly DirectoryHold[] {
  const isBelow = ({ directory }: HeldPlace): boolean =>
    top === ROOT_INODE || oneAround(context, directory, [top]) !== undefined;
  return holdsAt(context, held(context).flatMap(placesOf).filter(isBelow));
}

/** Whether other sessions hold directories of the volume. */
export function isHeldByOthers(context: Visitor): boolean {
  return held(context).some(({ holder }) => holder !== context.ordinal);
}

/** Refuses with DELEGATED while others hold any directory of the volume. */
export function checkHeldDirectories(context: Visitor): void {
  refuse(context, held(context).flatMap(placesOf).filter(isOfOthers(context)));
}

/** The same for those of the session itself, too. */
export function checkNothingHeld(context: InVolume): void {
  refuse(context, held(context).flatMap(placesOf));
}

/** The same for what any session holds in a part of the volume. */
export function checkHeldIn(context: InVolume, part: UncachedPart): void {
  const isIn = ({ directory }: HeldPlace): boolean =>
    partWith(context, directory, [part]) !== undefined;
  refuse(context, held(context).flatMap(placesOf).filter(isIn));
}

/** The same for one inode that is held by itself. */
export function checkNotHeld(context: InVolume, ino: InodeNumber): void {
  refuse(
    context,
    held(context)
      .flatMap(placesOf)
      .filter(({ directory }) => directory === ino),
  );
}

/** What has to be given back before another session may see what a look asks for. */
export function holdsToAsk(context: Visitor, wanted: View): readonly DirectoryHold[] {
  const places = held(context).flatMap(placesOf).filter(isOfOthers(context));
  if (places.length === 0) return [];
  const seen = seenBy(context, wanted)?.map((ino) => holdWith(context, ino, places)?.directory);
  const listed = listedWithAttributes(wanted);
  const isSeen = ({ directory }: HeldPlace): boolean =>
    seen === undefined ||
    seen.includes(directory) ||
    (listed !== undefined && recordOf(context, directory)?.parent === listed);
  return holdsAt(context, places.filter(isSeen));
}

/** The directory of a listing that needs the attributes of all its entries. */
function listedWithAttributes(wanted: View): InodeNumber | undefined {
  return wanted.view === 'read-directory' && wanted.leavesHolds !== true ? wanted.ino : undefined;
}

/** The directories and single files that any session holds, without what lies below them. */
export function heldInodes(context: InVolume): ReadonlySet<InodeNumber> {
  return new Set(held(context).flatMap(({ directories }) => directories));
}

/** The inodes that a look tells of; undefined: of any. */
function seenBy(context: Visitor, wanted: View): readonly InodeNumber[] | undefined {
  if (wanted.view === 'lookup') {
    const entry = findEntry(context, wanted);
    return entry === undefined ? [wanted.parent] : [wanted.parent, entry.ino];
  }
  return 'ino' in wanted ? [wanted.ino] : undefined;
}

/**
 * Gives a session a directory in which an inode lies, or new numbers and a new share when it has one. Answers
 * all that it holds then; undefined: nothing has changed. DELEGATED while others may have cached what they saw in it.
 */
export function holdDirectory(
  context: Context,
  wish: HoldWish,
  checkCaches: () => void,
): readonly InodeNumber[] | undefined {
  const { ordinal } = context;
  const { isSingle, nextInode } = volumeOf(context);
  const share = newShare(context, ordinal);
  if (share === undefined || isSingle) return undefined;
  // What sessions do not use of their numbers must not cost the volume all that it has.
  if (nextInode > LIMITS.inodesMax / 2) return undefined;
  const chosen = choose(context, wish);
  if (chosen === undefined) return undefined;
  const others = held(context).filter(({ holder }) => holder !== ordinal);
  const before = ownHold(context)?.directories ?? [];
  const isNew = !before.includes(chosen);
  const beside = before.filter((one) => oneAround(context, one, [chosen]) === undefined);
  const own = new Set([...beside, chosen]);
  if (own.size > LIMITS.heldDirectoriesMax || others.length >= LIMITS.delegationHoldersMax)
    return undefined;
  const isRecalled = isNew && partWith(context, chosen) === undefined;
  if (isRecalled) checkCaches();
  const skipsLinks =
    !isRecalled && (ownHold(context)?.skipsLinks ?? (isNew && isDirectory(context, chosen)));
  const count = isNew && wish.shared.includes(chosen) ? SHARED_NUMBERS : NUMBERS;
  const numbers = { next: nextInode, end: nextInode + count };
  const bounds = Object.keys(share).length > 0 && { share };
  changeVolume(context, {
    // It had all of the volume, and does not know any more.
    isExclusive: false,
    nextInode: numbers.end,
    heldDirectories: [
      ...others,
      {
        holder: ordinal,
        directories: [...own],
        ...numbers,
        ...bounds,
        ...(skipsLinks && { skipsLinks }),
      },
    ],
  });
  return [...own];
}

/** What a session says when it asks for a directory: see 'acquire-delegation'. */
interface HoldWish {
  readonly around: InodeNumber;
  readonly shared: readonly InodeNumber[];
  readonly orFile: boolean;
}

/**
 * Goes up from an inode as far as it can without taking in a directory that others hold or use. If they use even the inode's
 * own directory, it is that one all the same, or with `orFile` the file. It never takes in an uncached directory.
 */
function choose(context: Visitor, { around, shared, orFile }: HoldWish): InodeNumber | undefined {
  // A removed file is not held by itself: it could be gone before it is given back.
  const way = [...wayUp(context, around)].filter((ino) => recordOf(context, ino)?.nlink !== 0);
  const holds = held(context).flatMap(placesOf);
  const inside = holds.find(({ directory }) => way.includes(directory));
  if (inside !== undefined) return inside.holder === context.ordinal ? inside.directory : undefined;
  const ofOthers = holds.filter(isOfOthers(context)).map(({ directory }) => directory);
  const uncached = volumeOf(context).uncached.map(({ ino }) => ino);
  const aboveOthers = withAllAround(context, [...ofOthers, ...uncached]);
  // Nobody caches anything of it but its name, so this hold costs other hosts nothing.
  if (uncached.includes(around) && !isDirectory(context, around)) aboveOthers.delete(around);
  const aboveShared = withAllAround(context, shared);
  const free = way.filter(
    (ino) => !aboveOthers.has(ino) && (orFile || recordOf(context, ino)?.kind === 'directory'),
  );
  return free.findLast((ino) => !aboveShared.has(ino)) ?? free[0];
}

function withAllAround(context: InVolume, inodes: readonly InodeNumber[]): Set<InodeNumber> {
  return new Set(inodes.flatMap((ino) => [...wayUp(context, ino)]));
}

/** A session gives back a directory, or all. Without effect when it does not hold it. */
export function returnDirectories(
  context: InVolume,
  holder: number,
  directory?: InodeNumber,
): void {
  const { heldDirectories } = volumeOf(context);
  if (!heldDirectories.some((one) => one.holder === holder)) return;
  const left = heldDirectories.flatMap((one) => {
    if (one.holder !== holder) return [one];
    const directories = one.directories.filter(
      (other) => directory !== undefined && other !== directory,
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
  if (wanted.view === 'lookup' && !isInside(wanted.parent)) return 'outside';
  if (seenBy(context, wanted)?.every(isInside) === true) return 'inside';
  if (!('ino' in wanted)) return 'across';
  const record = recordOf(context, wanted.ino);
  // What has no parent or no name may have been inside until a change that is not sent yet.
  if (record === undefined || record.parent === 0 || record.nlink === 0) return 'across';
  if (listedWithAttributes(wanted) === undefined) return 'outside';
  const own = ownHold(context)?.directories ?? [];
  return own.some((one) => recordOf(context, one)?.parent === wanted.ino) ? 'across' : 'outside';
}

/** Which of the directories that a session holds an operation changes, moves or removes. */
export function ownDirectoriesAt(context: Visitor, operation: Operation): readonly InodeNumber[] {
  const { directories = [] } = ownHold(context) ?? {};
  const about = aboutOf(operation);
  if (about === undefined) return directories;
  const changed = [
    ...about.inodes.flatMap((ino) => [ino, ...parentsOf(context, ino)]),
    ...about.places.map(({ parent }) => parent),
  ].map((ino) => oneAround(context, ino, directories));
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
  const holds = own === undefined ? [] : placesOf(own);
  return (ino) => holdWith(context, ino, holds) !== undefined;
}
