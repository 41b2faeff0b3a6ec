/** The pieces of a region while one command changes them. */
import { type ChangedPieces, PieceList } from './piece-list.ts';
import { exchanged, type Piece } from './pieces.ts';

/** Each change of the stored form searches and copies it. After so many, decoding all of it once is cheaper. */
const STORED_CHANGES_MAX = 16;

/**
 * Coalesces changes: a piece that one change adds and a later one removes is neither gone nor
 * added.
 */
export class PieceDraft {
  #list: PieceList;
  readonly #gone: Piece[];
  /** By where they begin. */
  readonly #added = new Map<number, Piece>();
  #changes = 0;
  /** All of `#list` decoded, and its current version. */
  #decoded: { readonly old: readonly Piece[]; young: readonly Piece[] } | undefined;

  /** With `isDead`, the draft starts empty and all stored pieces count as gone. */
  constructor(stored: PieceList, isDead: boolean) {
    this.#list = isDead ? PieceList.EMPTY : stored;
    this.#gone = isDead ? stored.all() : [];
  }

  get count(): number {
    return this.#decoded?.young.length ?? this.#list.count;
  }

  /** At least the pieces that touch `at`. */
  around(at: number): readonly Piece[] {
    return this.#decoded?.young ?? this.#list.touching(at, at);
  }

  /**
   * Like {@link PieceList.changed}, but `change` may get more pieces. Returns false if `change`
   * returned its input.
   */
  change(from: number, to: number, change: (near: readonly Piece[]) => readonly Piece[]): boolean {
    if (this.#changes++ === STORED_CHANGES_MAX) {
      const old = this.#list.all();
      this.#decoded = { old, young: old };
    }
    if (this.#decoded !== undefined) {
      const { young } = this.#decoded;
      this.#decoded.young = change(young);
      return this.#decoded.young !== young;
    }
    const before = this.#list;
    this.#take(before.changed(from, to, change));
    return this.#list !== before;
  }

  /** Ends the draft. Both lists ascend: chunks are freed in their order, which is part of the replicated state. */
  finish(): ChangedPieces {
    if (this.#decoded !== undefined) {
      const { old, young } = this.#decoded;
      this.#take({ pieces: PieceList.of(young), ...exchanged(old, young) });
    }
    const [gone, added] = [ascending(this.#gone), ascending(this.#added.values())];
    return { pieces: this.#list, gone, added };
  }

  #take({ pieces, gone, added }: ChangedPieces): void {
    this.#list = pieces;
    for (const piece of gone) if (!this.#added.delete(piece.at)) this.#gone.push(piece);
    for (const piece of added) this.#added.set(piece.at, piece);
  }
}

function ascending(pieces: Iterable<Piece>): Piece[] {
  return [...pieces].sort((a, b) => a.at - b.at);
}
