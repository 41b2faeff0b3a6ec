/** Points all versions of a region at copies of their bytes. It is the one change of what a snapshot's records say. */
import {
  type ChunkId,
  HoldfastError,
  type Operation,
  type OperationAnswer,
} from '@holdfast/protocol';
import { countChunk, countedOf, freeUnused, registerChunk } from '../content/chunks.ts';
import { PieceList } from '../content/piece-list.ts';
import { addJoined, type Piece } from '../content/pieces.ts';
import type { Context } from '../context.ts';
import { historyKey, regionKey, versionsKey } from '../format/keys.ts';
import { HISTORY, REGION, type RegionRecord, VERSIONS } from '../format/records.ts';
import { clonedPinsOf, hasPin } from '../snapshots/pins.ts';

type Repack = Extract<Operation, { op: 'repack' }>;

/** See 'repack'. Births stay, so nothing moves to history, and a diff finds no change. */
export function repack(context: Context, operation: Repack): OperationAnswer {
  const { transaction, volume, nowNs } = context;
  const { chunk, chunkLength, from, to = Number.POSITIVE_INFINITY } = operation;
  if (operation.copies.some(({ at, length }) => at + length > chunkLength))
    throw new HoldfastError('EINVAL', 'a copy must lie inside its chunk');
  registerChunk(transaction, { volume, chunk }, chunkLength);
  // A clone copies records, and does not count the chunks that it inherits. Only these versions keep them.
  const cloned = clonedPinsOf(transaction, volume);
  const isMeant = (birth: number, death: number): boolean =>
    birth < to && death > from && !hasPin(cloned, birth, death);
  const copies = new Copies(operation);
  const key = regionKey(volume, operation.content, operation.region);
  const head = transaction.read(REGION, key);
  // A record that this tree only inherits is not its own to change.
  const isOwn = head !== undefined && transaction.isStored(key);
  const repacked = isOwn && isMeant(head.birth, Number.POSITIVE_INFINITY) && copies.applyTo(head);
  if (repacked) transaction.write(REGION, key, repacked);
  for (const [birth, death] of transaction.read(VERSIONS, versionsKey(key))?.lives ?? []) {
    const version = isMeant(birth, death) && transaction.read(HISTORY, historyKey(key, death));
    const older = version && copies.applyTo(REGION.decode(version.record));
    if (older)
      transaction.write(HISTORY, historyKey(key, death), {
        birth,
        death,
        record: REGION.encode(older),
      });
  }
  if (copies.movedBytes.size === 0)
    throw new HoldfastError('ENOENT', 'nothing refers to these bytes');
  for (const bytes of copies.movedBytes.values()) countChunk(transaction, { volume, chunk }, bytes);
  for (const [old, bytes] of countedOf(transaction, key, copies.movedBytes)) {
    countChunk(transaction, { volume, chunk: old }, -bytes);
    freeUnused(transaction, { volume, chunk: old }, nowNs);
  }
  return {};
}

/** Replaces references to copied ranges, and counts them. */
class Copies {
  /** The references that were replaced, in bytes, by the chunk that they were to. */
  readonly movedBytes = new Map<ChunkId, number>();
  readonly #target: ChunkId;
  /** Each list is ascending. */
  readonly #byChunk: ReadonlyMap<ChunkId, Repack['copies']>;

  constructor({ chunk, copies }: Repack) {
    this.#target = chunk;
    this.#byChunk = Map.groupBy(
      copies.toSorted((a, b) => a.offset - b.offset),
      (copy) => copy.chunk,
    );
  }

  /** Undefined if the region refers to none of the ranges. */
  applyTo(region: RegionRecord): RegionRecord | undefined {
    const pieces: Piece[] = [];
    let isChanged = false;
    for (const piece of region.pieces.all())
      for (const part of this.#partsOf(piece)) {
        isChanged ||= part !== piece;
        addJoined(pieces, part);
      }
    return isChanged ? { ...region, pieces: PieceList.of(pieces) } : undefined;
  }

  #partsOf(piece: Piece): Piece[] {
    const { source } = piece;
    if (source.kind !== 'chunk') return [piece];
    const parts: Piece[] = [];
    const end = source.offset + piece.length;
    /** In the old chunk: what lies before it is in `parts`. */
    let next = source.offset;
    const addUpTo = (upTo: number, chunk: ChunkId, offset: number): void => {
      const at = piece.at + next - source.offset;
      if (upTo > next)
        parts.push({ at, length: upTo - next, source: { kind: 'chunk', chunk, offset } });
      next = upTo;
    };
    for (const { offset, length, at } of this.#byChunk.get(source.chunk) ?? []) {
      const [from, to] = [Math.max(next, offset), Math.min(end, offset + length)];
      if (from >= to) continue;
      addUpTo(from, source.chunk, next);
      addUpTo(to, this.#target, at + from - offset);
      this.movedBytes.set(source.chunk, (this.movedBytes.get(source.chunk) ?? 0) + to - from);
    }
    if (parts.length === 0) return [piece];
    addUpTo(end, source.chunk, next);
    return parts;
  }
}
