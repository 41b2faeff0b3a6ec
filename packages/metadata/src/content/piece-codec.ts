/**
 * The pieces of a region as stored: one byte string, piece after piece, big-endian.
 *
 * | bytes | what                                                          |
 * |-------|---------------------------------------------------------------|
 * | 4     | at                                                            |
 * | 4     | length                                                        |
 * | 1     | kind: 0 zero, 1 chunk, 2 blob                                 |
 * | 16, 4 | chunk: id, offset                                             |
 * | 6, 4, 7 | blob: number, offset, content version                       |
 *
 * A region of small synced writes has hundreds of pieces and is rewritten with each of them: this
 * form takes a fraction of the time of nested MessagePack arrays.
 */
import { HoldfastError } from '@holdfast/protocol';
import { CHUNK_ID_BYTES, getChunkId, setChunkId } from './chunk-id-codec.ts';
import type { Piece, PieceSource } from './pieces.ts';

const HEAD_BYTES = 9;
const KIND = { zero: 0, chunk: 1, blob: 2 } as const;
const CHUNK_BYTES = CHUNK_ID_BYTES + 4;
const BLOB_BYTES = 17;
const UINT32 = 2 ** 32;
const UINT48 = 2 ** 48;
const UINT56 = 2 ** 56;

/** Pieces to bytes. Throws INTERNAL for a number that does not fit its field. */
export function packPieces(pieces: readonly Piece[]): Uint8Array {
  let length = 0;
  for (const { source } of pieces) length += HEAD_BYTES + bodyBytes(source);
  const bytes = Buffer.allocUnsafe(length);
  const view = viewOf(bytes);
  let at = 0;
  for (const piece of pieces) {
    view.setUint32(at, below(UINT32, piece.at));
    view.setUint32(at + 4, below(UINT32, piece.length));
    packSource(view, at + HEAD_BYTES, piece.source);
    at += HEAD_BYTES + bodyBytes(piece.source);
  }
  return bytes;
}

function bodyBytes({ kind }: PieceSource): number {
  if (kind === 'zero') return 0;
  return kind === 'chunk' ? CHUNK_BYTES : BLOB_BYTES;
}

/** The body at `at`, and its kind in the byte before. */
function packSource(view: DataView, at: number, source: PieceSource): void {
  if (source.kind === 'zero') view.setUint8(at - 1, KIND.zero);
  else if (source.kind === 'chunk') {
    view.setUint8(at - 1, KIND.chunk);
    setChunkId(view, at, source.chunk);
    view.setUint32(at + CHUNK_ID_BYTES, below(UINT32, source.offset));
  } else {
    view.setUint8(at - 1, KIND.blob);
    setUint48(view, at, below(UINT48, source.blob));
    view.setUint32(at + 6, below(UINT32, source.offset));
    view.setUint8(at + 10, Math.floor(below(UINT56, source.version) / UINT48));
    setUint48(view, at + 11, source.version);
  }
}

/** The value, checked: a DataView would drop its high bits without an error. */
function below(limit: number, value: number): number {
  if (value >= 0 && value < limit) return value;
  throw new HoldfastError('INTERNAL', `${value} does not fit its field of a piece`);
}

/** Offsets [start, end) in the stored bytes, of some pieces in a row. */
interface Span {
  readonly start: number;
  readonly end: number;
}

/** Checks stored bytes, which the functions below rely on. Throws CORRUPT for an unknown kind and for bytes that end too early. */
export function countPieces(bytes: Uint8Array): number {
  if (!(bytes instanceof Uint8Array)) throw undecodable();
  let count = 0;
  let at = 0;
  for (; at < bytes.length; count++) at = nextAfter(bytes, at);
  if (at > bytes.length) throw undecodable();
  return count;
}

function nextAfter(bytes: Uint8Array, at: number): number {
  const kind = bytes[at + HEAD_BYTES - 1];
  if (kind === KIND.chunk) return at + HEAD_BYTES + CHUNK_BYTES;
  if (kind === KIND.blob) return at + HEAD_BYTES + BLOB_BYTES;
  if (kind === KIND.zero) return at + HEAD_BYTES;
  throw undecodable();
}

function undecodable(): HoldfastError {
  return new HoldfastError('CORRUPT', 'the pieces of a region cannot be decoded');
}

/** Where the pieces are stored that overlap bytes [from, to) of the region, or border on them. */
export function spanTouching(bytes: Uint8Array, from: number, to: number): Span {
  const view = viewOf(bytes);
  let start = 0;
  while (start < bytes.length && view.getUint32(start) + view.getUint32(start + 4) < from)
    start = nextAfter(bytes, start);
  let end = start;
  while (end < bytes.length && view.getUint32(end) <= to) end = nextAfter(bytes, end);
  return { start, end };
}

/** Bytes to pieces: all, or those of a span. */
export function unpackPieces(
  bytes: Uint8Array,
  { start, end }: Span = { start: 0, end: bytes.length },
): Piece[] {
  const view = viewOf(bytes);
  const pieces: Piece[] = [];
  for (let at = start; at < end; at = nextAfter(bytes, at)) {
    const source = unpackSource(view, at + HEAD_BYTES);
    pieces.push({ at: view.getUint32(at), length: view.getUint32(at + 4), source });
  }
  return pieces;
}

const ZERO: PieceSource = { kind: 'zero' };

function unpackSource(view: DataView, at: number): PieceSource {
  const kind = view.getUint8(at - 1);
  switch (kind) {
    case KIND.zero:
      return ZERO;
    case KIND.chunk: {
      const chunk = getChunkId(view, at);
      return { kind: 'chunk', chunk, offset: view.getUint32(at + CHUNK_ID_BYTES) };
    }
    case KIND.blob: {
      const version = view.getUint8(at + 10) * UINT48 + getUint48(view, at + 11);
      return { kind: 'blob', blob: getUint48(view, at), offset: view.getUint32(at + 6), version };
    }
    default:
      throw undecodable();
  }
}

function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}

/** The low 48 bits of a safe integer. */
function setUint48(view: DataView, at: number, value: number): void {
  view.setUint16(at, Math.floor(value / UINT32));
  view.setUint32(at + 2, value);
}

function getUint48(view: DataView, at: number): number {
  return view.getUint16(at) * UINT32 + view.getUint32(at + 2);
}
