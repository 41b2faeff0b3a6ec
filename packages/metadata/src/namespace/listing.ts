import {
  HoldfastError,
  type InodeNumber,
  LIMITS,
  ROOT_INODE,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { delegatedInodes } from '../delegation/delegated-directories.ts';
import { inodeKey, type KeyRange, listingKey, listingRange, parseKey } from '../format/keys.ts';
import { INODE, LISTING, type ListingRecord } from '../format/records.ts';
import { withCachingOfMany } from '../no-cache/subtrees.ts';
import { recordsAt } from '../snapshots/past-scan.ts';
import { snapshotRecordOf } from '../snapshots/snapshots.ts';
import type { StateSource } from '../state/state.ts';
import { attributesOf, directoryOf } from './inodes.ts';

type ReadDirectory = Extract<View, { view: 'read-directory' }>;
type Listing = ViewAnswers['read-directory'];

/** A name and the key of its place in the listing. */
type Placed = readonly [key: Uint8Array, entry: ListingRecord];

/**
 * Lists a directory's entries in creation order. Each page is a consistent view: a file that is
 * renamed meanwhile appears once, under one of its names. Changes between pages may or may not show
 * (readdir(3)). Throws CORRUPT for a name without an inode, and ESTALE or ENOENT if the listed
 * directory, snapshot or volume was removed meanwhile.
 */
export async function listEntries(
  state: StateSource,
  context: Context,
  view: ReadDirectory,
): Promise<Listing> {
  const { ino, after, count } = view;
  const { volume, at } = context;
  const { nextCookie } = directoryOf(context, ino).record;
  const wanted = Math.min(count, LIMITS.directoryEntriesMax);
  const from = listingKey(volume, ino, after + 1);
  const range = { from, to: listingKey(volume, ino, nextCookie) };
  const scanned: Placed[] = [];
  for await (const placed of placesIn(state, context, range, wanted)) {
    if (scanned.push(placed) > wanted) break;
    // Prefetch the inode. Otherwise the listing would restart for each one that is missing.
    const fetching = state.fetch?.(inodeKey(volume, placed[1].ino));
    if (fetching !== undefined) await fetching;
  }
  // The directory may have changed during the scan, so re-read the page, and any new entries,
  // without awaiting anything.
  const now = { ...context, transaction: context.transaction.fresh() };
  const page = scanned.slice(0, wanted);
  const end = scanned.length <= wanted;
  if (at !== undefined) return { entries: entriesOf(now, page), end };
  const delegated = view.leavesDelegations === true ? delegatedInodes(now) : undefined;
  const keys = page.map(([key]) => key);
  const last = end ? directoryOf(now, ino).record.nextCookie : 0;
  for (let cookie = Math.max(nextCookie, after + 1); cookie < last; cookie++)
    keys.push(listingKey(volume, ino, cookie));
  const present = keys.flatMap((key): Placed[] => {
    const entry = now.transaction.read(LISTING, key);
    return entry === undefined ? [] : [[key, entry]];
  });
  const entries = entriesOf(now, present.slice(0, wanted), delegated);
  if (end && present.length <= wanted) return { entries, end };
  // The whole page was removed meanwhile. The kernel would take an empty page for the end, so go
  // on.
  if (present.length === 0)
    return listEntries(state, now, { ...view, after: parseKey(keys.at(-1) as Uint8Array).number });
  return { entries, end: false, nextCookie: directoryOf(now, ino).record.nextCookie };
}

/** Entries of one directory that {@link pathOf} reads before it gives up. */
const SEARCHED_ENTRIES_MAX = 65_536;

/**
 * A path of an inode as latin1, relative to the volume's root. It is meant for messages: a concurrent rename may show in part.
 * Undefined when the inode has no name, does not know its directory, or lies below a very large one.
 */
export async function pathOf(
  state: StateSource,
  context: Context,
  ino: InodeNumber,
): Promise<string | undefined> {
  const { transaction, volume } = context;
  const names: string[] = [];
  for (let child = ino; child !== ROOT_INODE;) {
    const parent = transaction.read(INODE, inodeKey(volume, child))?.parent ?? 0;
    if (parent === 0 || names.length > LIMITS.directoryDepthMax) return undefined;
    const name = await nameIn(state, context, parent as InodeNumber, child);
    if (name === undefined) return undefined;
    names.unshift(name);
    child = parent as InodeNumber;
  }
  return names.join('/');
}

async function nameIn(
  state: StateSource,
  context: Context,
  directory: InodeNumber,
  ino: InodeNumber,
): Promise<string | undefined> {
  const range = listingRange(context.volume, directory);
  let searched = 0;
  for await (const [, entry] of placesIn(state, context, range, SEARCHED_ENTRIES_MAX)) {
    if (entry.ino === ino) return entry.name;
    if (++searched === SEARCHED_ENTRIES_MAX) break;
  }
  return undefined;
}

function entriesOf(
  context: Context,
  page: readonly Placed[],
  delegated?: ReadonlySet<InodeNumber>,
): Listing['entries'] {
  const { transaction, volume } = context;
  const withCaching = withCachingOfMany(context);
  return page.map(([key, { name, ino }]) => {
    const record = transaction.read(INODE, inodeKey(volume, ino));
    if (record === undefined) refuseWithoutInode(context, ino);
    const attributes = withCaching(attributesOf({ ino, record }), record.parent);
    const entry = { name, cookie: parseKey(key).number, attributes };
    return delegated?.has(ino) ? { ...entry, isDelegated: true as const } : entry;
  });
}

/**
 * An inode is deleted before its names only in a removed snapshot or a closed tree. Skipping the
 * name would silently leave it out of backups.
 */
function refuseWithoutInode(context: Context, ino: InodeNumber): never {
  const { transaction, volume, at } = context;
  if (at !== undefined) snapshotRecordOf(transaction, volume, at);
  if (volumeOf(context).isClosed && at === undefined)
    throw new HoldfastError('ESTALE', 'the volume was rolled back');
  throw new HoldfastError('CORRUPT', 'a name without its inode', { detail: { volume, ino } });
}

async function* placesIn(
  state: StateSource,
  context: Context,
  range: KeyRange,
  wanted: number,
): AsyncGenerator<[Uint8Array, ListingRecord]> {
  const { at } = context;
  const isOnBase = state.isOfHolder !== true && volumeOf(context).baseVolume !== 0;
  if (at !== undefined || isOnBase) {
    yield* recordsAt(state, LISTING, range, at ?? Number.MAX_SAFE_INTEGER, wanted + 1);
    return;
  }
  for await (const [key, bytes] of state.scan(range.from, range.to, wanted + 1)) {
    yield [key, LISTING.decode(bytes)];
  }
}
