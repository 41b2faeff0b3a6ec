/**
 * The pieces of a region, kept in their stored form. A region of a database has hundreds of pieces, and a read or a write
 * concerns two or three. Only those are decoded.
 */
import { LIMITS } from '@holdfast/protocol';
import { countPieces, packPieces, spanTouching, unpackPieces } from './piece-codec.ts';
import { exchanged, type Piece } from './pieces.ts';

/** A list after a change, and the pieces in which it differs from the list before. */
export interface ChangedPieces {
  readonly pieces: PieceList;
  readonly gone: readonly Piece[];
  readonly added: readonly Piece[];
}

/** Pieces in ascending order. A list never changes. Offsets are bytes from the start of the region. */
export class PieceList {
  static readonly EMPTY = PieceList.of([]);

  /** See piece-codec.ts. */
  readonly bytes: Uint8Array;
  readonly count: number;

  private constructor(bytes: Uint8Array, count: number) {
    this.bytes = bytes;
    this.count = count;
  }

  /** Throws INTERNAL for a number that does not fit its field. */
  static of(pieces: readonly Piece[]): PieceList {
    return new PieceList(packPieces(pieces), pieces.length);
  }

  /** Keeps the bytes, without a copy. Throws CORRUPT when they are no list of pieces. */
  static fromBytes(bytes: Uint8Array): PieceList {
    return new PieceList(bytes, countPieces(bytes));
  }

  all(): Piece[] {
    return unpackPieces(this.bytes);
  }

  /** The whole pieces that overlap [from, to) or border on it. */
  touching(from: number, to: number): Piece[] {
    return unpackPieces(this.bytes, spanTouching(this.bytes, from, to));
  }

  /**
   * Calls `change` with the pieces {@link touching} a range, and replaces them with its result.
   * `change` may alter only the content of that range.
   */
  changed(
    from: number,
    to: number,
    change: (near: readonly Piece[]) => readonly Piece[],
  ): ChangedPieces {
    const span = spanTouching(this.bytes, from, to);
    const old = unpackPieces(this.bytes, span);
    const young = change(old);
    if (young === old) return { pieces: this, gone: [], added: [] };
    let bytes = packPieces(young);
    if (old.length < this.count) {
      const [front, back] = [this.bytes.subarray(0, span.start), this.bytes.subarray(span.end)];
      bytes = Buffer.concat([front, bytes, back]);
    }
    const { gone, added } = exchanged(old, young);
    return { pieces: new PieceList(bytes, this.count - old.length + young.length), gone, added };
  }
}

/**
 * Numbers of the blobs that occur in `gone` and no longer in `pieces`. Only nearby pieces are
 * checked: bytes never move in a file, and a blob is at most LIMITS.inlineBytesMax long.
 */
export function unshownBlobs(gone: readonly Piece[], pieces: PieceList): Set<number> {
  const blobs = new Set<number>();
  let [from, to] = [Infinity, 0];
  for (const { at, source } of gone) {
    if (source.kind !== 'blob') continue;
    blobs.add(source.blob);
    from = Math.min(from, at - source.offset);
    to = Math.max(to, at - source.offset + LIMITS.inlineBytesMax);
  }
  if (blobs.size === 0) return blobs;
  for (const { source } of pieces.touching(from, to))
    if (source.kind === 'blob') blobs.delete(source.blob);
  return blobs;
}
