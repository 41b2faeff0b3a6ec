/** Finds the next data or hole in a file, as lseek(2) does. */
import { HoldfastError, type View, type ViewAnswers } from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { contentRange, parseKey, regionKey } from '../format/keys.ts';
import { REGION } from '../format/records.ts';
import { fileOf } from '../namespace/inodes.ts';
import { recordsAt } from '../snapshots/past-scan.ts';
import type { StateSource } from '../state/state.ts';
import { REGION_BYTES } from './content-editor.ts';
import { alivePieces } from './content-reader.ts';
import type { Piece } from './pieces.ts';

/**
 * Holes begin and end at multiples of this, as on a local disk. lseek(2) does not demand it, but programs do: with other
 * holes, GNU tar writes a damaged archive and QEMU aborts.
 */
const BLOCK_BYTES = 4_096;
/** Regions in a row that are read without a pause: a file of 1 TiB has a million. */
const REGIONS_AT_ONCE = 256;
/**
 * A response of {@link dataRanges} ends after this many regions, or with the region that reaches
 * this many ranges.
 */
const PAGE = { regions: 64, ranges: 4_096 };

type Seek = Extract<View, { view: 'seek' }>;

/**
 * lseek(2) with SEEK_DATA and SEEK_HOLE. A block is data if any byte of it was written; allocated
 * zeros do not count. The search visits the existing regions in turn, and the state may change
 * between two of them.
 */
export async function seek(
  state: StateSource,
  context: Context,
  { ino, offset, whence }: Seek,
): Promise<{ offset: number }> {
  const { size, content } = fileOf(context, ino).record;
  if (offset >= size) throw new HoldfastError('ENXIO');
  let at = offset;
  // Regions that were cut off have records without pieces, which no scan skips.
  let mayBeGap = true;
  let looked = 0;
  while (at < size) {
    const index = Math.floor(at / REGION_BYTES);
    // Prefetch the region. Otherwise each missing record would restart the whole search.
    const fetching = state.fetch?.(regionKey(context.volume, content, index));
    if (fetching !== undefined) await fetching;
    const now = { ...context, transaction: context.transaction.fresh() };
    const { record } = fileOf(now, ino);
    const pieces = alivePieces(now.transaction, now.volume, record, index).all();
    const base = index * REGION_BYTES;
    const found = whence === 'data' ? dataFrom(pieces, at - base) : holeFrom(pieces, at - base);
    if (found < REGION_BYTES) return endedAt(base + found, size, whence);
    at = base + REGION_BYTES;
    const isGap = mayBeGap && pieces.length === 0;
    if (++looked % REGIONS_AT_ONCE === 0) await state.pause?.();
    else if (!isGap) continue;
    // A scan skips a gap in one step. On a disk, it also lets the process do other work meanwhile.
    const next = await nextRegionAt(state, context, record.content, index + 1);
    mayBeGap = pieces.length > 0 || next > at;
    if (whence === 'data') at = next;
  }
  return endedAt(size, size, whence);
}

/** The first stretches of data in a range. The work is bounded, however large the file is. */
export async function dataRanges(
  state: StateSource,
  context: Context,
  { ino, offset, length }: Extract<View, { view: 'data-ranges' }>,
): Promise<ViewAnswers['data-ranges']> {
  const { record } = fileOf(context, ino);
  const end = Math.min(record.size, offset + length);
  const ranges: { offset: number; length: number }[] = [];
  const first = Math.floor(offset / REGION_BYTES);
  for (let index = first; index * REGION_BYTES < end; index++) {
    if (index - first >= PAGE.regions || ranges.length >= PAGE.ranges) {
      const next = await nextRegionAt(state, context, record.content, index);
      return next < end ? { ranges, next } : { ranges };
    }
    const base = index * REGION_BYTES;
    for (const piece of alivePieces(context.transaction, context.volume, record, index).all()) {
      const from = Math.max(offset, base + piece.at);
      const to = Math.min(end, base + piece.at + piece.length);
      if (piece.source.kind === 'zero' || to <= from) continue;
      const last = ranges.at(-1);
      if (last !== undefined && last.offset + last.length === from) last.length += to - from;
      else ranges.push({ offset: from, length: to - from });
    }
  }
  return { ranges };
}

/** An offset found; at the end of file there is a hole, but no data. */
function endedAt(offset: number, size: number, whence: Seek['whence']): { offset: number } {
  if (offset < size) return { offset };
  if (whence === 'data') throw new HoldfastError('ENXIO');
  return { offset: size };
}

/** Where the first block that a piece touches begins, and where the last one ends. */
const startOf = ({ at }: Piece): number => at - (at % BLOCK_BYTES);
const endOf = ({ at, length }: Piece): number =>
  Math.ceil((at + length) / BLOCK_BYTES) * BLOCK_BYTES;

/** First byte of data at or after `at`; the end of the region when there is none. */
function dataFrom(pieces: readonly Piece[], at: number): number {
  for (const piece of pieces) {
    if (piece.source.kind !== 'zero' && endOf(piece) > at) return Math.max(startOf(piece), at);
  }
  return REGION_BYTES;
}

function holeFrom(pieces: readonly Piece[], at: number): number {
  let hole = at;
  for (const piece of pieces) {
    if (startOf(piece) > hole) return hole;
    if (piece.source.kind !== 'zero') hole = Math.max(hole, endOf(piece));
  }
  return hole;
}

/** Offset of the first region from `index` on that has a record; Infinity when none has. */
async function nextRegionAt(
  state: StateSource,
  context: Context,
  content: number,
  index: number,
): Promise<number> {
  const { volume, at } = context;
  const range = { ...contentRange(volume, content), from: regionKey(volume, content, index) };
  const isPlain =
    at === undefined && (state.isOfHolder === true || volumeOf(context).baseVolume === 0);
  const regions = isPlain
    ? state.scan(range.from, range.to, 1)
    : recordsAt(state, REGION, range, at ?? Number.MAX_SAFE_INTEGER, 1);
  for await (const [key] of regions) {
    return parseKey(key).number * REGION_BYTES;
  }
  return Number.POSITIVE_INFINITY;
}
