/** Brings the index up to date at a start, from what the segments hold. */
import { isDeepStrictEqual } from 'node:util';
import type { ChunkId } from '@holdfast/protocol';
import type { ChunkIndex, ChunkPlace, DeletionMarker, IndexChange } from './chunk-index.ts';
import { countIndex, type IndexCounts } from './index-counts.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import { encodeGap, formOf, RECORD_ALIGNMENT } from './record.ts';
import { type FoundRecord, hasRemains, type Scan, scanSegment } from './scan.ts';
import type { SegmentFiles } from './segment-files.ts';

/** What {@link recover} works with; all but the files is brought up to date by it. */
export interface RecoveryParts {
  readonly files: SegmentFiles;
  readonly index: ChunkIndex;
  readonly damaged: Set<ChunkId>;
  readonly segmentBytes: number;
  readonly onDamage: (fields: Readonly<Record<string, unknown>>) => void;
}

/** The counts of a store, and the place where writing goes on. */
export interface RecoveredStore extends Pick<IndexCounts, 'space' | 'digests'> {
  readonly segment: number;
  readonly offset: number;
}

/** Chunks of one batch of the index while it is rebuilt. */
const BATCH_RECORDS = 10_000;

/**
 * Checks the index, and brings it up to what the segments hold (all of it when it was lost). Segments are read in order,
 * so that a later record of a chunk wins.
 */
export async function recover(parts: RecoveryParts): Promise<RecoveredStore> {
  const { files, index } = parts;
  let segments = await files.list();
  if (segments.length === 0) {
    await files.create(1, parts.segmentBytes);
    segments = [1];
  } else await files.forgetCached(segments.at(-1) ?? 1);
  const sizes = new Map<number, number>();
  for (const segment of segments) sizes.set(segment, await usedBytes(files, segment));
  const before = await countIndex(index, sizes);
  let isChanged = await forgetMissing(index, before);
  const last = segments.at(-1) ?? 1;
  let end = 0;
  const lost: Lost[] = [];
  const displaced = new Map<ChunkId, ChunkPlace>();
  let isReplaying = false;
  for (const segment of segments) {
    // An old segment that was put back may undo newer records, so all behind it are read again.
    const from: number = isReplaying ? 0 : index.scannedUpTo(segment);
    if (segment !== last && from === Number.MAX_SAFE_INTEGER) continue;
    isReplaying = true;
    const known = from === Number.MAX_SAFE_INTEGER ? 0 : from;
    const isGrowing = segment === last;
    const scan = await read(parts, { segment, from: known, isGrowing }, lost);
    if (isGrowing) {
      end = scan.end;
      await tidy(parts, segment, scan);
    }
    if (await replay(parts, segment, scan.records, displaced)) isChanged = true;
  }
  const { space, digests, cut } = isChanged ? await countIndex(index, sizes) : before;
  for (const [segment, size] of sizes)
    space.dead(segment, Math.max(0, (segment === last ? end : size) - space.of(segment).live));
  for (const chunk of cut)
    if (parts.damaged.size < CHUNK_STORE_LIMITS.damagedMax) parts.damaged.add(chunk);
  await note(parts, lost);
  const vanishedChunks = before.missing.filter(
    (chunk) => !index.get(chunk) && !index.marker(chunk),
  ).length;
  if (vanishedChunks > 0)
    parts.onDamage({ vanishedChunks, during: 'the start: segments are missing or too short' });
  return { space, digests, segment: last, offset: end };
}

/** A place where records are missing that had been there. */
interface Lost {
  readonly segment: number;
  readonly offset: number;
  readonly bytes: number;
}

async function read(
  { files, index, onDamage }: RecoveryParts,
  { segment, from, isGrowing }: { segment: number; from: number; isGrowing: boolean },
  lost: Lost[],
): Promise<Scan> {
  const flushedUpTo = index.flushedUpTo(segment);
  const tell = (offset: number, bytes: number): void => {
    onDamage({ segment, offset, bytes });
    lost.push({ segment, offset, bytes });
  };
  const options = { isGrowing, flushedUpTo, witness: index.witness };
  return files.use(segment, (file) => scanSegment(file, from, tell, options));
}

/**
 * Makes what was found the truth before anybody relies on it: records that had been written and not
 * flushed are, gaps of the last flush count as empty from now on, and its tail is cut off, in which a
 * later scan might see records.
 */
async function tidy(
  { files, index, segmentBytes }: RecoveryParts,
  segment: number,
  { torn, end }: Scan,
): Promise<void> {
  for (const { offset, bytes } of torn)
    await files.use(segment, (file) => file.write(encodeGap(bytes), 0, RECORD_ALIGNMENT, offset));
  if (await files.use(segment, (file) => hasRemains(file, end, index.witness)))
    await files.cut(segment, end, segmentBytes);
  await files.use(segment, (file) => file.datasync());
}

/**
 * Applies the records of a segment to the index. An older record of a chunk overwrites its entry, and only that entry knows a
 * changed number of copies. So `displaced` keeps the entry until the newer record is read. Returns whether the index has changed.
 */
async function replay(
  { index, damaged }: RecoveryParts,
  segment: number,
  records: readonly FoundRecord[],
  displaced: Map<ChunkId, ChunkPlace>,
): Promise<boolean> {
  let changes = new Map<ChunkId, IndexChange>();
  let isChanged = false;
  const write = async (): Promise<void> => {
    const news = [...changes.values()].filter(
      (one) => !isDeepStrictEqual(one, entryOf(index, one.chunk)),
    );
    changes = new Map();
    isChanged ||= news.length > 0;
    await index.write(news);
  };
  for (const record of records) {
    const { chunk } = record.head;
    const present = changes.get(chunk) ?? entryOf(index, chunk);
    // A damaged record must not hide a sound one of before; alone, it says which chunk is bad here.
    if (record.isWhole || present.place === undefined) {
      changes.set(chunk, stateAfter(record, segment, present, displaced));
      if (record.isWhole) damaged.delete(chunk);
      else if (damaged.size < CHUNK_STORE_LIMITS.damagedMax) damaged.add(chunk);
    }
    if (changes.size >= BATCH_RECORDS) await write();
  }
  await write();
  return isChanged;
}

function entryOf(index: ChunkIndex, chunk: ChunkId): IndexChange {
  return { chunk, ...known('place', index.get(chunk)), ...known('marker', index.marker(chunk)) };
}

/** Remembers the chunks that the index knows in places that were lost: repair gets them from others. */
async function note({ index, damaged }: RecoveryParts, lost: readonly Lost[]): Promise<void> {
  if (lost.length === 0) return;
  for await (const [chunk, place] of index.all()) {
    if (damaged.size >= CHUNK_STORE_LIMITS.damagedMax) return;
    const isLost = lost.some(
      ({ segment, offset, bytes }) =>
        segment === place.segment && place.offset >= offset && place.offset < offset + bytes,
    );
    if (isLost) damaged.add(chunk);
  }
}

function known<K extends string, V>(key: K, value: V | undefined): { [P in K]?: V } {
  return (value === undefined ? {} : { [key]: value }) as { [P in K]?: V };
}

/** What a record makes of a chunk. */
function stateAfter(
  { head, offset }: FoundRecord,
  segment: number,
  before: IndexChange,
  displaced: Map<ChunkId, ChunkPlace>,
): IndexChange {
  const { kind, chunk, copies } = head;
  const place = displaced.get(chunk) ?? before.place;
  const isPlaceAhead =
    place !== undefined &&
    (place.segment === segment ? place.offset > offset : place.segment > segment);
  if (isPlaceAhead) displaced.set(chunk, place);
  else displaced.delete(chunk);
  if (kind === 'chunk') {
    // The number of copies may have been changed since it was written.
    if (place?.segment === segment && place.offset === offset) return { chunk, place };
    const notes = known('notes', place?.notes);
    return { chunk, place: { segment, offset, copies, ...formOf(head), ...notes } };
  }
  return { chunk, marker: markerOf({ ...head, kind }, segment, before) };
}

/** What the index keeps of a tombstone or migration marker. */
export function markerOf(
  { kind, freedAt = 0 }: { readonly kind: DeletionMarker['kind']; readonly freedAt?: number },
  segment: number,
  before: { readonly place?: ChunkPlace | undefined; readonly marker?: DeletionMarker | undefined },
): DeletionMarker {
  const place = before.place ?? before.marker?.place;
  const originalSegment = place?.segment ?? before.marker?.originalSegment ?? 0;
  if (kind === 'migration') return { kind, segment, originalSegment };
  return { kind, segment, originalSegment, freedAt, ...(place !== undefined && { place }) };
}

/**
 * An index from before a compaction may name segments that are gone, and fsck may have removed or cut one. Repair fetches
 * what a store does not list. Returns whether anything was forgotten.
 */
async function forgetMissing(index: ChunkIndex, counts: IndexCounts): Promise<boolean> {
  const lost = [...counts.missing, ...counts.missingMarkers].map((chunk) => ({ chunk }));
  // Or a segment that is put back would count as read, and as dead.
  const scanned = new Map(counts.missingSegments.values().map((segment) => [segment, 0]));
  await index.write(lost, { scanned });
  return lost.length > 0;
}

/** Bytes of a segment that may hold records; what was set aside and never used counts as dead. */
async function usedBytes(files: SegmentFiles, segment: number): Promise<number> {
  return files.use(segment, async (file) => (await file.stat()).size);
}
