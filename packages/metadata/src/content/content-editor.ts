/** Changes the contents of a file: which bytes are inline, in chunks, or zeros. */
import {
  type ChunkId,
  type ExtentSource,
  type ExtentWrite,
  HoldfastError,
  type InodeNumber,
} from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { blobKey, contentCutKey, perInodeKey, regionKey } from '../format/keys.ts';
import { BLOB, type InodeRecord, REGION } from '../format/records.ts';
import { MARK } from '../format/shard-records.ts';
import { takeQuotaBytes } from '../free-space/quota.ts';
import { outOfSight, takeNumber } from '../namespace/inodes.ts';
import { putHead, removeHead } from '../snapshots/history.ts';
import { countChunk, countedOf, freeUnused, registerChunk } from './chunks.ts';
import type { ContentCut } from './cut-record.ts';
import { cutOffIn } from './cuts.ts';
import { markDead } from './dead-content.ts';
import { PieceDraft } from './piece-draft.ts';
import { PieceList, unshownBlobs } from './piece-list.ts';
import {
  holes,
  type Piece,
  type PieceSource,
  pieceEndingAt,
  placed,
  tallyOf,
  within,
  without,
} from './pieces.ts';
import type { SeenExtents } from './seen-extents.ts';

/** Bytes of a file that one region record describes. */
export const REGION_BYTES = 1024 * 1024;
/** The most regions that one command clears itself. Longer ranges are cut off and deleted later. */
const CLEARED_REGIONS_MAX = 64;
/** Up to this length, an allocation reads each of its regions. */
const SHORT_ALLOCATION_BYTES = 2 * REGION_BYTES;
/** Cuts of one file that wait to be cleaned up. */
const CUTS_MAX = 64;
/**
 * The most pieces in one region. Beyond that, writes wait until inline bytes and fragments have
 * moved into a chunk.
 */
const REGION_PIECES_MAX = 8192;
/** Adjacent inline writes, such as appends to a log, are coalesced up to this length. */
const BLOB_JOIN_BYTES_MAX = 4096;

interface OpenRegion {
  readonly index: number;
  readonly key: Uint8Array;
  /** The pieces as stored, including dead ones. Allocated bytes and live bytes count these. */
  readonly stored: PieceList;
  /** Generation of the stored record; undefined: there is none. */
  readonly birth: number | undefined;
  readonly newBlobs: Map<number, Uint8Array>;
  /**
   * The generation from which snapshots no longer see the stored record; absent: the current one.
   */
  readonly death: { readonly death?: number };
  readonly draft: PieceDraft;
  nextBlob: number;
  modified: number;
  isChanged: boolean;
}

/** Part of a file range inside one region. */
interface RegionPart {
  readonly index: number;
  readonly at: number;
  readonly length: number;
  /** Bytes of the range before this part. */
  readonly skipped: number;
}

/** Cuts [offset, offset + length) at the borders of regions. */
export function regionParts(offset: number, length: number): RegionPart[] {
  const parts: RegionPart[] = [];
  for (let skipped = 0; skipped < length;) {
    const index = Math.floor((offset + skipped) / REGION_BYTES);
    const at = offset + skipped - index * REGION_BYTES;
    const partLength = Math.min(length - skipped, REGION_BYTES - at);
    parts.push({ index, at, length: partLength, skipped });
    skipped += partLength;
  }
  return parts;
}

/** Fields of an inode that change with its content. */
export type ContentFields = Pick<
  InodeRecord,
  'content' | 'regionEnd' | 'allocatedBytes' | 'inlineBytes' | 'epoch' | 'cuts'
>;

/**
 * Changes the content of one file in one command. It opens the regions that it touches and edits
 * their pieces in memory. `finish` then stages the changes and updates allocated bytes, quota, live
 * bytes of chunks, and blobs.
 */
export class ContentEditor {
  readonly #context: Context;
  readonly #ino: InodeNumber;
  readonly #inode: InodeRecord;
  readonly #regions = new Map<number, OpenRegion>();
  /** The chunks that this change has registered, each with its length. */
  readonly #namedChunks = new Map<ChunkId, number>();
  #content: number;
  #regionEnd: number;
  #epoch: number;
  #cuts: readonly ContentCut[];
  #allocatedBytes: number;
  #inlineBytes: number;
  /**
   * This cannot be derived from `modified`: a holder whose inode predates a move uses the same
   * version as that move did.
   */
  #hasChangedPieces = false;

  /** The content version that this change makes. */
  readonly version: number;

  constructor(context: Context, ino: InodeNumber, inode: InodeRecord) {
    this.#context = context;
    this.#ino = ino;
    this.#inode = inode;
    this.#content = inode.content;
    this.#regionEnd = inode.regionEnd;
    this.#epoch = inode.epoch;
    this.#cuts = inode.cuts;
    this.#allocatedBytes = inode.allocatedBytes;
    this.#inlineBytes = inode.inlineBytes;
    this.version = inode.contentVersion + 1;
  }

  /**
   * Writes an extent over whatever it covers. Throws CHUNK_FREED or EINVAL for a chunk that cannot
   * be registered.
   */
  place({ offset, length, source }: ExtentWrite): void {
    if (source.kind === 'zero' && !source.allocated) {
      this.clear(offset, offset + length);
      return;
    }
    if (source.kind === 'chunk') this.#name(source);
    for (const part of regionParts(offset, length)) {
      const region = this.#open(part.index);
      if (source.kind === 'inline') {
        const bytes = source.bytes.subarray(part.skipped, part.skipped + part.length);
        this.#placeInline(region, part.at, bytes);
      } else {
        const from: PieceSource =
          source.kind === 'zero'
            ? { kind: 'zero' }
            : { kind: 'chunk', chunk: source.chunk, offset: source.chunkOffset + part.skipped };
        this.#placePiece(region, { at: part.at, length: part.length, source: from });
      }
    }
  }

  /** Fills the holes in a range with allocated zeros. */
  allocate(offset: number, length: number): void {
    // Some programs grow a file by allocating all of it again.
    const start = length > SHORT_ALLOCATION_BYTES ? Math.max(offset, this.#fullUpTo()) : offset;
    for (const { index, at, length: bytes } of regionParts(start, offset + length - start)) {
      this.#change(this.#open(index), at, at + bytes, (near) => {
        let pieces = near;
        for (const [from, to] of holes(near, at, at + bytes))
          pieces = placed(pieces, { at: from, length: to - from, source: { kind: 'zero' } });
        return pieces;
      });
    }
  }

  /** Where the last region begins, if the count of allocated bytes shows that there is no hole before it. Else 0. */
  #fullUpTo(): number {
    const { allocatedBytes, cuts, regionEnd } = this.#inode;
    const start = (regionEnd - 1) * REGION_BYTES;
    // Regions that are cut off still count as allocated, so the count proves nothing then.
    if (cuts.length > 0 || start <= 0 || allocatedBytes < start) return 0;
    return allocatedBytes - tallyOf(this.#open(regionEnd - 1).stored.all()).bytes === start
      ? start
      : 0;
  }

  /** Makes [from, to) a hole, whatever its length. */
  clear(from: number, to: number): void {
    const end = Math.min(to, this.#regionEnd * REGION_BYTES);
    if (from >= end) return;
    const first = Math.ceil(from / REGION_BYTES);
    const last = Math.floor(end / REGION_BYTES);
    if (first > last) {
      this.#clearPart(last, from - last * REGION_BYTES, end - last * REGION_BYTES);
      return;
    }
    const base = (first - 1) * REGION_BYTES;
    if (from < first * REGION_BYTES) this.#clearPart(first - 1, from - base, REGION_BYTES);
    if (end > last * REGION_BYTES) this.#clearPart(last, 0, end - last * REGION_BYTES);
    this.#clearWhole(first, last);
    if (last >= this.#regionEnd) this.#regionEnd = first;
  }

  /**
   * Points a range at a chunk, wherever the chunk is known to have the same bytes: inline bytes not
   * newer than `contentVersion`, all but zeros in regions unchanged since then, and whatever still
   * matches `seen`.
   */
  move(
    { offset, length, source }: ExtentWrite,
    { contentVersion, seen }: { readonly contentVersion: number; readonly seen: SeenExtents },
  ): void {
    if (source.kind !== 'chunk') throw new HoldfastError('EINVAL', 'only chunks take bytes over');
    this.#name(source);
    for (const part of regionParts(offset, length)) {
      const region = this.#open(part.index);
      // The region was emptied meanwhile. Filling it would raise `regionEnd`, and a holder of the
      // file would then allocate inode numbers differently from the shard.
      if (part.index >= this.#regionEnd) continue;
      const isSame = region.modified <= contentVersion;
      const base = part.index * REGION_BYTES;
      const to = part.at + part.length;
      this.#change(region, part.at, to, (near) => {
        const known: (readonly [number, number])[] = [];
        for (const { at, length: bytes, source: old } of within(near, part.at, to)) {
          const isInline = old.kind === 'blob' && old.version <= contentVersion;
          if (old.kind !== 'zero' && (isInline || isSame))
            known.push([base + at, base + at + bytes]);
          else known.push(...seen.unchanged(base + at, base + at + bytes, old));
        }
        for (const [from, end] of holes(near, part.at, to)) {
          known.push(...seen.unchanged(base + from, base + end, undefined));
        }
        let pieces = near;
        for (const [from, end] of known) {
          const chunkOffset = source.chunkOffset + from - offset;
          const target: PieceSource = { kind: 'chunk', chunk: source.chunk, offset: chunkOffset };
          pieces = placed(pieces, { at: from - base, length: end - from, source: target });
        }
        return pieces;
      });
    }
  }

  /** Deletes a region's record when it is dead by a cut. */
  purge(index: number): void {
    this.#open(index);
  }

  /** Whether anything was placed, cleared or cut off. */
  get hasChanges(): boolean {
    if (this.#epoch !== this.#inode.epoch || this.#content !== this.#inode.content) return true;
    // Holder and shard both use `regionEnd` to decide when to allocate a number. So it is stored
    // even if no piece changed, since their pieces may differ.
    return this.#hasChangedPieces || this.#regionEnd !== this.#inode.regionEnd;
  }

  /** Stages all changes. EDQUOT; OVERLOADED when a region is in too many pieces. */
  finish({ isBeyondQuota = false }: { readonly isBeyondQuota?: boolean } = {}): ContentFields {
    const counts = new Map<ChunkId, number>();
    for (const region of this.#regions.values()) {
      if (region.isChanged) this.#finishRegion(region, counts);
    }
    this.#checkCount();
    this.#finishChunks(counts);
    this.#finishUse(isBeyondQuota);
    return {
      content: this.#content,
      regionEnd: this.#regionEnd,
      allocatedBytes: this.#allocatedBytes,
      inlineBytes: this.#inlineBytes,
      epoch: this.#epoch,
      cuts: this.#cuts,
    };
  }

  /**
   * The leader fills small holes and frees what was cut off, so a holder's regions may have more
   * bytes than its inode counts. That must not yield a file with data and no blocks, which `tar`
   * takes for zeros. Throwing leaves the change to the shard.
   */
  #checkCount(): void {
    const isLess = this.#allocatedBytes < this.#inode.allocatedBytes;
    const least = this.#regionEnd > 0 ? 1 : 0;
    if (isLess && this.#allocatedBytes < least && this.#context.transaction.isOfHolder)
      throw new HoldfastError('INTERNAL', 'the regions may have more bytes than the inode counts');
  }

  #open(index: number): OpenRegion {
    const open = this.#regions.get(index);
    if (open !== undefined) return open;
    const { transaction, volume } = this.#context;
    const key = regionKey(volume, this.#content, index);
    const record = transaction.read(REGION, key);
    const cutIn = record === undefined ? Infinity : cutOffIn(this.#cuts, index, record);
    const isDead = cutIn < Infinity;
    const { death = Infinity } = outOfSight(this.#inode);
    const firstDeath = Math.min(death, cutIn);
    const stored = record?.pieces ?? PieceList.EMPTY;
    const region: OpenRegion = {
      index,
      key,
      stored,
      birth: record?.birth,
      newBlobs: new Map(),
      death: firstDeath < Infinity ? { death: firstDeath } : {},
      draft: new PieceDraft(stored, isDead),
      nextBlob: record?.nextBlob ?? 0,
      modified: record?.modified ?? 0,
      isChanged: isDead,
    };
    this.#regions.set(index, region);
    return region;
  }

  #placePiece(region: OpenRegion, piece: Piece): void {
    this.#change(region, piece.at, piece.at + piece.length, (near) => placed(near, piece));
  }

  /** See {@link PieceDraft.change}. */
  #change(
    region: OpenRegion,
    from: number,
    to: number,
    change: (near: readonly Piece[]) => readonly Piece[],
  ): void {
    if (!region.draft.change(from, to, change)) return;
    region.modified = this.version;
    region.isChanged = true;
    this.#hasChangedPieces = true;
    if (region.draft.count > 0) this.#regionEnd = Math.max(this.#regionEnd, region.index + 1);
  }

  #name({ chunk, chunkLength }: ExtentSource & { kind: 'chunk' }): void {
    const { transaction, volume } = this.#context;
    if (this.#namedChunks.get(chunk) === chunkLength) return;
    registerChunk(transaction, { volume, chunk }, chunkLength);
    this.#namedChunks.set(chunk, chunkLength);
  }

  #placeInline(region: OpenRegion, at: number, bytes: Uint8Array): void {
    const before = pieceEndingAt(region.draft.around(at), at);
    let from = at;
    let joined = bytes;
    const isShort = before !== undefined && before.length + bytes.length <= BLOB_JOIN_BYTES_MAX;
    if (isShort && before.source.kind === 'blob') {
      from = before.at;
      joined = Buffer.concat([this.#blobBytes(region, before), bytes]);
    }
    const blob = region.nextBlob++;
    region.newBlobs.set(blob, joined);
    const source: PieceSource = { kind: 'blob', blob, offset: 0, version: this.version };
    this.#placePiece(region, { at: from, length: joined.length, source });
  }

  #blobBytes(region: OpenRegion, { source, length }: Piece): Uint8Array {
    const { transaction, volume } = this.#context;
    if (source.kind !== 'blob') throw new HoldfastError('INTERNAL', 'not an inline piece');
    const key = blobKey(volume, this.#content, region.index, source.blob);
    const bytes = region.newBlobs.get(source.blob) ?? transaction.read(BLOB, key)?.bytes;
    if (bytes === undefined) throw new HoldfastError('INTERNAL', 'inline bytes are missing');
    return bytes.subarray(source.offset, source.offset + length);
  }

  #clearPart(index: number, from: number, to: number): void {
    this.#change(this.#open(index), from, to, (near) =>
      within(near, from, to).length === 0 ? near : without(near, from, to),
    );
  }

  /** Clears regions [from, to): one by one, or by a new content, or by a cut. */
  #clearWhole(from: number, to: number): void {
    if (to - from <= CLEARED_REGIONS_MAX) {
      for (let index = from; index < to; index++) this.#clearPart(index, 0, REGION_BYTES);
      return;
    }
    if (from === 0 && to >= this.#regionEnd && this.#regions.size === 0) {
      this.#dropContent();
      return;
    }
    for (const region of this.#regions.values()) {
      if (region.index >= from && region.index < to)
        this.#change(region, 0, REGION_BYTES, () => []);
    }
    // Keep the cuts of older generations: they record since when no snapshot sees what they cut
    // off.
    const { generation } = volumeOf(this.#context);
    const rest = this.#cuts.filter(
      (cut) => cut.from < from || cut.to > to || cut.generation < generation,
    );
    if (rest.length >= CUTS_MAX && this.#context.isDone !== true) {
      throw new HoldfastError('OVERLOADED', 'too many cut-off parts of the file wait for deletion');
    }
    this.#epoch++;
    this.#cuts = [...rest, { from, to, epoch: this.#epoch, generation }];
    const { transaction, volume, nowNs } = this.#context;
    const key = contentCutKey(volume, this.#ino, this.#epoch);
    transaction.write(MARK, key, { timeNs: nowNs });
  }

  #dropContent(): void {
    const { death = volumeOf(this.#context).generation } = outOfSight(this.#inode);
    markDead(this.#context, this.#content, { generation: death, cuts: this.#cuts });
    this.#content = takeNumber(this.#context);
    this.#cuts = [];
    this.#allocatedBytes = 0;
    this.#inlineBytes = 0;
    this.#regionEnd = 0;
  }

  #finishRegion(region: OpenRegion, counts: Map<ChunkId, number>): void {
    const { index, key, draft, stored, birth } = region;
    const { pieces, gone, added } = draft.finish();
    if (pieces.count > REGION_PIECES_MAX && this.#context.isDone !== true) {
      const detail = { crowdedRegion: index };
      throw new HoldfastError('OVERLOADED', 'a part of the file is in too many pieces', { detail });
    }
    const before = tallyOf(gone);
    const after = tallyOf(added);
    this.#allocatedBytes += after.bytes - before.bytes;
    this.#inlineBytes += after.inlineBytes - before.inlineBytes;
    const { transaction, volume } = this.#context;
    for (const [chunk, bytes] of countedOf(transaction, key, before.chunks)) {
      counts.set(chunk, (counts.get(chunk) ?? 0) - bytes);
    }
    for (const [chunk, bytes] of countedOf(transaction, key, after.chunks)) {
      counts.set(chunk, (counts.get(chunk) ?? 0) + bytes);
    }
    this.#finishBlobs(region, unshownBlobs(gone, pieces), after.blobs);
    // The version that is kept for a snapshot counts all of its chunks once more.
    const isKept = birth !== undefined && birth <= volumeOf(this.#context).newestPin;
    transaction.willRecount(isKept ? stored.count : gone.length);
    const head = { volume, key, ...region.death };
    if (pieces.count === 0) {
      if (birth !== undefined) removeHead(transaction, REGION, head);
      return;
    }
    const owner = this.#content === this.#ino ? (0 as InodeNumber) : this.#ino;
    const { modified, nextBlob } = region;
    putHead(transaction, REGION, head, { owner, epoch: this.#epoch, modified, nextBlob, pieces });
  }

  #finishBlobs(
    { index, newBlobs, death }: OpenRegion,
    unshown: ReadonlySet<number>,
    shown: ReadonlySet<number>,
  ): void {
    const { transaction, volume } = this.#context;
    for (const blob of unshown) {
      const key = blobKey(volume, this.#content, index, blob);
      removeHead(transaction, BLOB, { volume, key, ...death });
    }
    for (const [blob, bytes] of newBlobs) {
      if (!shown.has(blob)) continue;
      const head = { volume, key: blobKey(volume, this.#content, index, blob) };
      putHead(transaction, BLOB, head, { bytes });
    }
  }

  #finishChunks(counts: ReadonlyMap<ChunkId, number>): void {
    const { transaction, volume, nowNs } = this.#context;
    for (const [chunk, delta] of counts) countChunk(transaction, { volume, chunk }, delta);
    for (const chunk of counts.keys()) freeUnused(transaction, { volume, chunk }, nowNs);
    for (const chunk of this.#namedChunks.keys())
      if (!counts.has(chunk)) freeUnused(transaction, { volume, chunk }, nowNs);
  }

  #finishUse(isBeyondQuota: boolean): void {
    const { transaction, volume, nowNs } = this.#context;
    const delta = this.#allocatedBytes - this.#inode.allocatedBytes;
    if (!isBeyondQuota) takeQuotaBytes(this.#context, delta);
    if (delta !== 0) {
      const { usedBytes, orphanBytes } = volumeOf(this.#context);
      const ofOrphan = this.#inode.nlink === 0 ? delta : 0;
      const change = { usedBytes: usedBytes + delta, orphanBytes: orphanBytes + ofOrphan };
      changeVolume(this.#context, change);
    }
    const mark = (): Uint8Array => perInodeKey('inlineFile', volume, this.#ino);
    const { baseVolume } = volumeOf(this.#context);
    // A clone inherits inline bytes but not their marks.
    if (this.#inlineBytes > 0 && (this.#inode.inlineBytes === 0 || baseVolume !== 0)) {
      transaction.write(MARK, mark(), { timeNs: nowNs });
    }
    if (this.#inlineBytes === 0 && this.#inode.inlineBytes > 0) transaction.remove(MARK, mark());
  }
}
