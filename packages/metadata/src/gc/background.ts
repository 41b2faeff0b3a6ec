/**
 * Finds the background work of a shard's leader, in settled state. These functions only read; the
 * changes are commands of INTERNAL_SESSION.
 */
import type {
  ChunkId,
  ChunkLoan,
  InodeNumber,
  Operation,
  SessionId,
  VolumeNumber,
} from '@holdfast/protocol';
import { restsOnPart } from '../clones/remote-bases.ts';
import { isCutOff } from '../content/cuts.ts';
import {
  contentRange,
  freedChunkKey,
  inodeKey,
  type KeyRange,
  keyAfter,
  ordinalKey,
  parseKey,
  perInodeKey,
  regionKey,
  sessionKey,
  shardKindRange,
  volumeKey,
  volumeRange,
} from '../format/keys.ts';
import { FREED_CHUNK, INODE, REGION, VOLUME } from '../format/records.ts';
import {
  allLocks,
  DEAD_VOLUME,
  LOCKS,
  ORPHAN,
  SESSION,
  SESSION_ID,
} from '../format/shard-records.ts';
import { shardLevel } from '../operations/levels.ts';
import { onSameBases } from '../snapshots/bases.ts';
import { recordsAt } from '../snapshots/past-scan.ts';
import { homeOf } from '../snapshots/trees.ts';
import { recordAt } from '../snapshots/versions.ts';
import { entriesOf, marksOfLiving } from '../state/range-scans.ts';
import type { StateReader, StateSource } from '../state/state.ts';
import { planClosedTrees } from './plan-closed-trees.ts';
import { planVersions } from './plan-versions.ts';
import { ReclaimPlaces } from './reclaim-places.ts';

/** A freed chunk and its place in the list of freed chunks. */
export interface FreedPlace {
  /** Ascends in the order of freeing. Used in 'chunks-collected' and as a cursor. */
  readonly place: number;
  readonly chunk: ChunkId;
}

/** A chunk to which nothing refers any more. */
export interface FreedChunk extends FreedPlace {
  readonly volume: VolumeNumber;
  /** Bytes of the whole chunk. */
  readonly length: number;
  /**
   * Time of the command that freed it. Collect it only after a grace period: readers may still use
   * it.
   */
  readonly timeNs: bigint;
  /** Present if it belongs to another shard. It is to be returned, and must not be deleted. */
  readonly loan?: ChunkLoan;
}

/** Up to `count` freed chunks after a place (0: from the oldest). */
export async function freedChunks(
  state: StateSource,
  after: number,
  count: number,
): Promise<FreedChunk[]> {
  const found: FreedChunk[] = [];
  const { to } = shardKindRange('freedChunk');
  for await (const [key, bytes] of state.scan(freedChunkKey(after + 1), to, count)) {
    const { chunk, volume, length, timeNs, loan } = FREED_CHUNK.decode(bytes);
    const place = parseKey(key).number;
    found.push({
      place,
      chunk,
      volume: volume as VolumeNumber,
      length,
      timeNs,
      ...(loan && { loan }),
    });
  }
  return found;
}

/**
 * Whether this replica has also freed the chunk, at the same place. A leader asks before deleting
 * it.
 */
export function isFreedHere(state: StateReader, { place, chunk }: FreedPlace): boolean {
  const bytes = state.get(freedChunkKey(place));
  return bytes !== undefined && FREED_CHUNK.decode(bytes).chunk === chunk;
}

/** An inode of the shard. */
export interface InodeOfShard {
  /** For 'move-inline': the tree under whose number its records lie. */
  readonly volume: VolumeNumber;
  readonly ino: InodeNumber;
}

/** Up to `count` files with inline bytes after one (undefined: from the first): work for 'move-inline'. */
export async function filesWithInline(
  state: StateSource,
  after: InodeOfShard | undefined,
  count: number,
): Promise<InodeOfShard[]> {
  const range = shardKindRange('inlineFile');
  const from =
    after === undefined ? range.from : keyAfter(perInodeKey('inlineFile', after.volume, after.ino));
  const found: InodeOfShard[] = [];
  for await (const [key] of state.scan(from, range.to, count)) {
    const { subject, ino } = parseKey(key);
    found.push({ volume: subject, ino });
  }
  return found;
}

function isClosed(state: StateReader, tree: VolumeNumber): boolean {
  const bytes = state.get(volumeKey(tree));
  return bytes !== undefined && VOLUME.decode(bytes).isClosed;
}

interface AnnouncedOrphan extends InodeOfShard {
  readonly isDirectory?: true;
}

/**
 * The orphans that a session has not released yet. They are announced to it when it connects to a
 * new leader, and periodically. Later ones are reported by `orphan` in the answers to the commands
 * that made them.
 */
export async function orphansToAnnounce(
  state: StateSource,
  session: SessionId,
): Promise<AnnouncedOrphan[]> {
  const bytes = state.get(sessionKey(session));
  const ordinal = bytes === undefined ? 0 : SESSION.decode(bytes).ordinal;
  const found: AnnouncedOrphan[] = [];
  if (ordinal === 0) return found;
  for await (const [key, record] of entriesOf(state, shardKindRange('orphan'))) {
    if (!ORPHAN.decode(record).holders.includes(ordinal)) continue;
    const { subject, ino } = parseKey(key);
    // Files that were open before a rollback are stale, and garbage collection releases them.
    if (isClosed(state, subject)) continue;
    const inode = state.get(inodeKey(subject, ino));
    const isDirectory = inode !== undefined && INODE.decode(inode).kind === 'directory';
    found.push({ volume: homeOf(state, subject), ino, ...(isDirectory && { isDirectory }) });
  }
  return found;
}

/** A session that is open. */
export interface OpenSession {
  readonly session: SessionId;
  readonly host: string;
  /** At the last report, its process had ended and its host was alive. */
  readonly isAway: boolean;
  /** At the last report, its host was being upgraded. */
  readonly isUpgrading: boolean;
}

/** All open sessions of the shard: a new leader waits a lease for each before it expires any. */
export async function openSessions(state: StateSource): Promise<OpenSession[]> {
  const found: OpenSession[] = [];
  for await (const [, bytes] of entriesOf(state, shardKindRange('ordinal'))) {
    const { session } = SESSION_ID.decode(bytes);
    const record = state.get(sessionKey(session));
    if (record === undefined) continue;
    const { host, isAway, isUpgrading } = SESSION.decode(record);
    found.push({ session, host, isAway, isUpgrading });
  }
  return found;
}

/**
 * Plans the next 'reclaim' of at most about `count` keys; undefined if there is no garbage. Garbage
 * that programs may be waiting for comes first: what ended sessions held, and cut-off parts of
 * files, which count against a quota. The other kinds take turns: destroyed volumes, dead contents,
 * versions of removed snapshots, and closed trees. Pass the same `places` each time.
 */
export async function planReclaim(
  state: StateSource,
  count: number,
  places = new ReclaimPlaces(),
): Promise<Extract<Operation, { op: 'reclaim' }> | undefined> {
  const keys: Uint8Array[] = [];
  const rest = places.inTurn([planVolumes, planContents, planVersions, planClosedTrees]);
  for (const plan of [planSessions, planCuts, ...rest]) {
    await plan(state, keys, count, places);
    if (keys.length >= count) break;
  }
  return keys.length === 0 ? undefined : { op: 'reclaim', keys };
}

function isOpenOrdinal(state: StateReader, ordinal: number): boolean {
  return state.get(ordinalKey(ordinal)) !== undefined;
}

async function planSessions(state: StateSource, keys: Uint8Array[], count: number): Promise<void> {
  const ended: Uint8Array[] = [];
  for await (const [key] of state.scan(...bounds('endedSession'), count)) ended.push(key);
  if (ended.length === 0) return;
  const isOver = (ordinal: number): boolean => !isOpenOrdinal(state, ordinal);
  for await (const [key, bytes] of entriesOf(state, shardKindRange('locks'))) {
    if (allLocks(LOCKS.decode(bytes)).some(({ holder }) => isOver(holder))) keys.push(key);
    if (keys.length >= count) return;
  }
  for await (const [key, bytes] of entriesOf(state, shardKindRange('orphan'))) {
    if (ORPHAN.decode(bytes).holders.some(isOver)) keys.push(key);
    if (keys.length >= count) return;
  }
  // All that the ended sessions held is in the plan or already gone, so their marks can go too.
  keys.push(...ended);
}

function bounds(kind: Parameters<typeof shardKindRange>[0]): [Uint8Array, Uint8Array] {
  const { from, to } = shardKindRange(kind);
  return [from, to];
}

const TABLES_BY_VOLUME = [
  'locks',
  'orphan',
  'inlineFile',
  'deadContent',
  'contentCut',
  'unpinned',
  'closedTree',
] as const;

async function planVolumes(
  state: StateSource,
  keys: Uint8Array[],
  count: number,
  places: ReclaimPlaces,
): Promise<void> {
  const keepsEmpty = shardLevel(state) < 4;
  for await (const [key, bytes] of entriesOf(state, shardKindRange('deadVolume'))) {
    if (keepsEmpty && DEAD_VOLUME.decode(bytes).empty) continue;
    const volume = parseKey(key).subject;
    const tables = TABLES_BY_VOLUME.map((kind) => shardKindRange(kind, volume));
    for (const range of [volumeRange(volume), ...tables]) {
      keys.push(...(await keysIn(state, range, count - keys.length, places)));
      if (keys.length >= count) return;
    }
    keys.push(key);
  }
}

async function keysIn(
  state: StateSource,
  range: KeyRange,
  count: number,
  places: ReclaimPlaces,
): Promise<Uint8Array[]> {
  return count > 0 ? places.next(range, count, ({ from, to }) => state.scan(from, to, count)) : [];
}

async function planContents(
  state: StateSource,
  keys: Uint8Array[],
  count: number,
  places: ReclaimPlaces,
): Promise<void> {
  for await (const [key] of marksOfLiving(state, 'deadContent', count)) {
    const { subject, ino: content } = parseKey(key);
    keys.push(
      ...(await keysIn(state, contentRange(subject, content), count - keys.length, places)),
    );
    if (keys.length >= count) return;
    keys.push(key);
  }
}

/** Divides the plan among the cuts, so that a short one does not wait for a long one. */
async function planCuts(
  state: StateSource,
  keys: Uint8Array[],
  count: number,
  places: ReclaimPlaces,
): Promise<void> {
  const marks: Uint8Array[] = [];
  for await (const [key] of marksOfLiving(state, 'contentCut', count)) {
    const { subject: volume } = parseKey(key);
    // The cut-off regions of a base can be found only once it is fully copied.
    if (restsOnPart(state, volume)) continue;
    if (marks.push(key) >= count - keys.length) break;
  }
  for (const [at, mark] of marks.entries()) {
    const share = Math.ceil((count - keys.length) / (marks.length - at));
    const regions = await onSameBases(state, [parseKey(mark).subject], () =>
      cutOffRegions(state, mark, share, places),
    );
    keys.push(...regions);
    if (regions.length < share) keys.push(mark);
  }
}

async function cutOffRegions(
  state: StateSource,
  mark: Uint8Array,
  count: number,
  places: ReclaimPlaces,
): Promise<Uint8Array[]> {
  const { subject: volume, ino, number: epoch } = parseKey(mark);
  const now = Number.MAX_SAFE_INTEGER;
  const inode = recordAt(state, INODE, inodeKey(volume, ino), now);
  const cut = inode?.cuts.find((other) => other.epoch === epoch);
  if (inode === undefined || cut === undefined) return [];
  const range = {
    from: regionKey(volume, inode.content, cut.from),
    to: regionKey(volume, inode.content, cut.to),
  };
  return places.next(range, count, async function* (part) {
    for await (const entry of recordsAt(state, REGION, part, now, 2 * count))
      if (isCutOff([cut], parseKey(entry[0]).number, entry[1])) yield entry;
  });
}
