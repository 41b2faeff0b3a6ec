import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { chunkId } from '../test-shard.ts';
import { PieceList } from './piece-list.ts';
import { exchanged, type Piece, type PieceSource, placed, within, without } from './pieces.ts';

/** Pieces of the same source join when they meet. Undefined makes a hole. */
const sourcesAt = (offset: number): (PieceSource | undefined)[] => [
  undefined,
  { kind: 'zero' },
  { kind: 'chunk', chunk: chunkId(1), offset },
  { kind: 'chunk', chunk: chunkId(2), offset },
  { kind: 'blob', blob: 1, offset, version: 1 },
];

describe('a list of pieces in its stored form', () => {
  it('reads and changes as if all of it were decoded', async () => {
    const step = fc.tuple(fc.nat(40), fc.integer({ min: 1, max: 8 }), fc.nat(4));
    const property = fc.property(fc.array(step, { size: 'medium' }), (steps) => {
      let list = PieceList.EMPTY;
      for (const [at, length, kind] of steps) {
        const [to, source, old] = [at + length, sourcesAt(at)[kind], list.all()];
        const change = (some: readonly Piece[]): Piece[] =>
          source === undefined ? without(some, at, to) : placed(some, { at, length, source });
        const young = change(old);
        const changed = list.changed(at, to, change);
        expect(changed).toEqual({ pieces: PieceList.of(young), ...exchanged(old, young) });
        expect(within(list.touching(at, to), at, to)).toEqual(within(old, at, to));
        list = PieceList.fromBytes(changed.pieces.bytes);
      }
    });
    await fc.assert(property);
  });

  it('decodes only a page and its neighbours', () => {
    const source = { kind: 'chunk', chunk: chunkId(1), offset: 0 } as const;
    const pages = Array.from({ length: 256 }, (_, at) => ({ at, length: 1, source }));
    expect(PieceList.of(pages).touching(100, 101)).toEqual(pages.slice(99, 102));
  });

  it.each([7, '', {}, [0, 0, 0, 0, 0, 0, 0, 1, 0], null])('is not made of %j', (stored) => {
    expect(() => PieceList.fromBytes(stored as never)).toThrow(/cannot be decoded/);
  });
});
