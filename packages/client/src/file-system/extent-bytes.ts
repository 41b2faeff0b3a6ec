/** Turns extents into bytes, with chunks from the cache or their replicas. */
import { chunkRangesOf } from '@holdfast/chunks';
import { type ChunkId, type Extent, HoldfastError } from '@holdfast/protocol';

/** Reads verified bytes of a chunk, from memory or from whichever replica has them. */
export interface ChunkSource {
  /**
   * Returns the bytes in consecutive pieces, which may be shared and must not be changed. For
   * `done`, see RequestContext.doneReading.
   */
  read(
    chunk: ChunkId,
    chunkLength: number,
    offset: number,
    length: number,
    done?: Promise<void>,
  ): Promise<readonly Uint8Array[]>;
  /** Prefetches bytes that will probably be read soon. Never fails. */
  ahead(chunk: ChunkId, chunkLength: number, offset: number, length: number): void;
}

/** The bytes of a hole. They are shared and must not be changed. */
const ZEROS = new Uint8Array(1024 * 1024);

/** Reads bytes [from, to) of a file, in pieces. Throws CORRUPT if the extents do not cover them. */
export async function bytesBetween(
  source: ChunkSource,
  extents: readonly Extent[],
  from: number,
  to: number,
  done?: Promise<void>,
): Promise<readonly Uint8Array[]> {
  const parts: Promise<readonly Uint8Array[]>[] = [];
  let at = from;
  for (const extent of extents) {
    if (at >= to) break;
    const part = cut(extent, at, to);
    if (part === undefined) continue;
    if (part.offset > at) break;
    parts.push(bytesOf(source, part, done));
    at += part.length;
  }
  const [first] = parts;
  const pieces = first && parts.length === 1 ? await first : (await Promise.all(parts)).flat();
  if (at < to) throw new HoldfastError('CORRUPT', `no extent covers byte ${at} of the file`);
  return pieces;
}

/** Prefetches the chunks that contain bytes [from, to) of a file. */
export function bringAhead(
  source: ChunkSource,
  extents: readonly Extent[],
  from: number,
  to: number,
): void {
  const parts = extents.flatMap((extent) => cut(extent, from, to) ?? []);
  for (const range of chunkRangesOf(parts))
    source.ahead(range.chunk, range.chunkLength, range.from, range.to - range.from);
}

async function bytesOf(
  source: ChunkSource,
  { source: where, length }: Extent,
  done: Promise<void> | undefined,
): Promise<readonly Uint8Array[]> {
  if (where.kind === 'zero') return zeros(length);
  if (where.kind === 'inline') return [where.bytes];
  const { chunk, chunkLength, chunkOffset } = where;
  const pieces = await source.read(chunk, chunkLength, chunkOffset, length, done);
  if (pieces.reduce((sum, piece) => sum + piece.length, 0) !== length)
    throw new HoldfastError('CORRUPT', `chunk ${chunk} is shorter than its extent`);
  return pieces;
}

function zeros(length: number): readonly Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (let left = length; left > 0; left -= ZEROS.length) pieces.push(ZEROS.subarray(0, left));
  return pieces;
}

/** The part of an extent that lies in [from, to); undefined when none does. */
function cut(extent: Extent, from: number, to: number): Extent | undefined {
  const start = Math.max(from, extent.offset);
  const end = Math.min(to, extent.offset + extent.length);
  if (start >= end) return undefined;
  const skipped = start - extent.offset;
  if (skipped === 0 && end - start === extent.length) return extent;
  const { source } = extent;
  const range = { offset: start, length: end - start };
  if (source.kind === 'zero') return { ...range, source };
  if (source.kind === 'inline') {
    return {
      ...range,
      source: { kind: 'inline', bytes: source.bytes.subarray(skipped, skipped + end - start) },
    };
  }
  return { ...range, source: { ...source, chunkOffset: source.chunkOffset + skipped } };
}
