/** Operations on open directories. */
import type { ListedPage, NodeReference } from '@holdfast/protocol';
import type { Reply } from '../device/channel.ts';
import { encodeOpen } from '../kernel/encode.ts';
import {
  cookieOf,
  entriesThatFit,
  Listing,
  meanNameBytes,
  OFFSET_PARENT,
  OFFSET_SELF,
} from '../kernel/listing.ts';
import type { BodyOf } from '../kernel/requests.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { done, type HandlerTable, kept, type MountState } from './handler.ts';

type Directories = 'opendir' | 'readdir' | 'readdirplus' | 'releasedir' | 'fsyncdir';

/** Handlers of directories. */
export const DIRECTORY_HANDLERS: HandlerTable<Directories> = {
  // The kernel has looked the directory up a moment ago and may not keep its listing.
  opendir: (_body, { node, requestId }, { fileSystem, handles }) => {
    // The request may be a resend of one that was journalled, but never answered.
    if (handles.directory(requestId) === undefined) {
      fileSystem.openDirectory(node);
      handles.directoryOpened(requestId, node);
    }
    return encodeOpen(requestId, 0);
  },

  releasedir: async (
    { handle },
    _request,
    { fileSystem, handles, listingEnds, listedNameBytes },
  ) => {
    listedNameBytes.delete(handle);
    listingEnds.delete(handle);
    const directory = handles.directory(handle);
    if (directory === undefined) return done();
    await fileSystem.release(directory.node, { write: false });
    handles.closed(handle);
    return done();
  },

  readdir: list,
  readdirplus: list,

  fsyncdir: async ({ dataOnly }, request, { fileSystem }) => {
    await fileSystem.sync(request.node, { dataOnly }, request);
    return done();
  },
};

async function list(
  body: BodyOf<'readdir' | 'readdirplus'>,
  request: PendingRequest,
  state: MountState,
): Promise<Reply> {
  const { fileSystem, freshEntries, handles, invalidator, listedNameBytes } = state;
  const plus = body.op === 'readdirplus';
  // Entries that do not fit are fetched again for the next page.
  const count = entriesThatFit(body.length, plus, listedNameBytes.get(body.handle));
  // The program may only want names. If it wants more, the kernel looks the entry up.
  request.leavesDelegations = true;
  // The page may wait for the lookup of the parent, and in the list of volumes one entry may wait for the others.
  const unlessDropped = invalidator.watchDrops();
  const [parent, page] = await Promise.all([
    body.offset < OFFSET_PARENT ? fileSystem.parentOf(request.node, request) : undefined,
    fileSystem.readDirectory(request.node, cookieOf(body.offset), count, request),
  ]);
  const entries = withoutNewNames(page, body, state).map(unlessDropped);
  listedNameBytes.set(body.handle, meanNameBytes(entries));
  const listing = new Listing(body.length, { plus, entries: entries.length });
  if (!addDots(listing, { offset: body.offset, self: request.node, parent }))
    return listing.finish();
  const nowMs = performance.now();
  // The kernel asks for attributes with the next page only when a program has used some that came with this one.
  const firstOfMore = page.end ? undefined : entries[0];
  for (const entry of entries) {
    const isFresh = entry !== firstOfMore && freshEntries.has(request.node, entry, nowMs);
    const isEarly = state.watches?.listed(request.node, entry) === true;
    if (!plus || entry.isDelegated || isFresh || isEarly) {
      if (listing.addName(entry)) continue;
      break;
    }
    const told = kept(entry, state);
    if (!listing.add(told, handles.generation(entry.node))) break;
    freshEntries.told(request.node, told, nowMs);
    state.movedDirectories.told({ parent: request.node, name: entry.name }, entry);
    state.lockOwners.named(entry.node, entry.name);
    invalidator.nameAnswered(request, entry.name, entry);
  }
  return listing.finish();
}

/**
 * New names come last, so a program that renames or replaces each entry that it gets would never reach the end. readdir(3) may
 * leave out names that were made after opendir(3) or rewinddir(3).
 */
export function withoutNewNames(
  { entries, end, nextCookie }: ListedPage,
  { handle, offset }: Pick<BodyOf<'readdir'>, 'handle' | 'offset'>,
  { listingEnds }: Pick<MountState, 'listingEnds'>,
): ListedPage['entries'] {
  const known = offset === 0n ? undefined : listingEnds.get(handle);
  if (known !== undefined) return entries.filter(({ cookie }) => cookie < known);
  const last = entries.at(-1)?.cookie ?? cookieOf(offset);
  listingEnds.set(handle, end ? last + 1 : (nextCookie ?? Number.POSITIVE_INFINITY));
  return entries;
}

function addDots(
  listing: Listing,
  at: { offset: bigint; self: NodeReference; parent: NodeReference | undefined },
): boolean {
  if (at.offset < OFFSET_SELF && !listing.addDot('.', at.self)) return false;
  return at.parent === undefined || listing.addDot('..', at.parent);
}
