/** A volume in the directories of stopped peers, as a file system to read. */

import type { ByteRange, ReadableFileSystem } from '@holdfast/file-tree';
import {
  type Attributes,
  type ChunkId,
  type Extent,
  type InodeNumber,
  LIMITS,
  type NodeAnswer,
  type NodeReference,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';

/** One version of a volume: its current state, or a snapshot. */
export interface OfflineVolume {
  /** Throws the query's refusals, and CORRUPT. */
  query<V extends View>(view: V): Promise<ViewAnswers[V['view']]>;
  /** Verified bytes of a chunk; undefined if no single copy has all of them. */
  readChunk(chunk: ChunkId, offset: number, length: number): Promise<Uint8Array | undefined>;
}

/** Lost bytes read as zeros here. Ask {@link lostRangesOf} first. */
export function fileSystemOf(volume: OfflineVolume): ReadableFileSystem {
  const answer = (near: NodeReference, attributes: Attributes): NodeAnswer => {
    return { node: { volume: near.volume, ino: attributes.ino }, attributes, validMs: 0 };
  };
  return {
    lookup: async (parent, name) =>
      answer(parent, (await volume.query({ view: 'lookup', parent: parent.ino, name })).attributes),
    getAttributes: async (node) =>
      answer(node, (await volume.query({ view: 'attributes', ino: node.ino })).attributes),
    async readDirectory(node, after, count) {
      const page = await volume.query({ view: 'read-directory', ino: node.ino, after, count });
      const entries = page.entries.map((one) => ({ ...one, ...answer(node, one.attributes) }));
      return { entries, end: page.end };
    },
    readLink: async ({ ino }) => (await volume.query({ view: 'read-link', ino })).target,
    listXattrs: async ({ ino }) => (await volume.query({ view: 'xattr-names', ino })).names,
    getXattr: async ({ ino }, name) => (await volume.query({ view: 'xattr', ino, name })).value,
    dataRanges: ({ ino }, range) => volume.query({ view: 'data-ranges', ino, ...range }),
    read: async ({ ino }, offset, length) => (await read(volume, ino, offset, length)).pieces,
    open: async () => ({ isAlone: false }),
    release: async () => {},
  };
}

/** Reads all data of a file, and returns the ranges that no directory has. Throws CORRUPT, and the signal's reason. */
export async function lostRangesOf(
  volume: OfflineVolume,
  { ino, size }: Pick<Attributes, 'ino' | 'size'>,
  signal: AbortSignal,
): Promise<ByteRange[]> {
  const all: ByteRange[] = [];
  for (let offset = 0; offset < size;) {
    signal.throwIfAborted();
    const { lost, hasData } = await read(volume, ino, offset, LIMITS.ioBytesMax);
    all.push(...lost);
    offset += LIMITS.ioBytesMax;
    if (hasData || offset >= size) continue;
    // A hole may be terabytes long.
    const { ranges, next } = await volume.query({
      view: 'data-ranges',
      ino,
      offset,
      length: size - offset,
    });
    offset = ranges[0]?.offset ?? next ?? size;
  }
  return all;
}

async function read(
  volume: OfflineVolume,
  ino: InodeNumber,
  offset: number,
  length: number,
): Promise<{ pieces: Uint8Array[]; lost: ByteRange[]; hasData: boolean }> {
  const { extents } = await volume.query({ view: 'extents', ino, offset, length });
  const pieces: Uint8Array[] = [];
  const lost: ByteRange[] = [];
  let at = offset;
  for (const extent of extents) {
    for await (const piece of piecesOf(volume, extent)) {
      if (typeof piece === 'number') lost.push({ offset: at, length: piece });
      const bytes = typeof piece === 'number' ? new Uint8Array(piece) : piece;
      pieces.push(bytes);
      at += bytes.length;
    }
  }
  return { pieces, lost, hasData: extents.some(({ source }) => source.kind !== 'zero') };
}

/** The bytes of an extent in order, with a count in the place of lost ones. */
async function* piecesOf(
  volume: OfflineVolume,
  { source, length }: Extent,
): AsyncGenerator<Uint8Array | number> {
  if (source.kind !== 'chunk') {
    yield source.kind === 'inline' ? source.bytes : new Uint8Array(length);
    return;
  }
  const { chunk, chunkOffset } = source;
  const whole = await volume.readChunk(chunk, chunkOffset, length);
  if (whole !== undefined) {
    yield whole;
    return;
  }
  // Copies rarely rot in the same block.
  const { checksumBlockBytes } = LIMITS;
  for (let at = chunkOffset; at < chunkOffset + length;) {
    const end = Math.min(chunkOffset + length, at - (at % checksumBlockBytes) + checksumBlockBytes);
    yield (await volume.readChunk(chunk, at, end - at)) ?? end - at;
    at = end;
  }
}
