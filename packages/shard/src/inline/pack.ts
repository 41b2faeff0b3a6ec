/** Collects the bytes of several files for one chunk. */
import { REGION_BYTES } from '@holdfast/metadata';
import {
  type ChunkId,
  type Extent,
  type ExtentWrite,
  type InodeNumber,
  LIMITS,
  type Operation,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { InlineLimits } from './limits.ts';

/** The command that refers to a chunk instead of inline bytes. */
export type MoveInline = Extract<Operation, { op: 'move-inline' }>;

/** The command that has all versions of a region refer to a chunk. */
export type Repack = Extract<Operation, { op: 'repack' }>;

/** The versions of a region that a {@link Repack} is for. */
export type RegionVersions = Pick<Repack, 'content' | 'region' | 'from' | 'to'>;

/** Bytes of a chunk that snapshots show, and maybe the present too. */
export interface HeldBytes extends RegionVersions {
  readonly chunk: ChunkId;
  /** In the chunk. */
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** Bytes of a file, as one look saw them. */
export interface SeenBytes {
  readonly ino: InodeNumber;
  readonly contentVersion: number;
  /** In the file. */
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** What there is beside inline bytes among them: taken over where it is still so. */
  readonly beside?: readonly Extent[];
}

interface Range {
  readonly offset: number;
  length: number;
  /** In the chunk. */
  readonly at: number;
}

interface Part {
  readonly ino: InodeNumber;
  readonly contentVersion: number;
  readonly ranges: Range[];
  readonly beside: Extent[] | undefined;
}

interface HeldPart {
  versions: RegionVersions;
  readonly copies: Repack['copies'][number][];
}

type PackLimits = Pick<InlineLimits, 'filesPerChunk' | 'partsPerChunk' | 'rangesPerPart'>;

/** Bytes of one volume's files on their way into one chunk. */
export class Pack {
  readonly volume: VolumeNumber;
  readonly #limits: PackLimits;
  readonly #bytes: Uint8Array[] = [];
  readonly #parts: Part[] = [];
  readonly #heldParts: HeldPart[] = [];
  readonly #files = new Set<InodeNumber>();
  #length = 0;

  constructor(volume: VolumeNumber, limits: PackLimits) {
    this.volume = volume;
    this.#limits = limits;
  }

  /** Bytes so far. */
  get length(): number {
    return this.#length;
  }

  /** Commands that the chunk will take. */
  get partCount(): number {
    return this.#parts.length + this.#heldParts.length;
  }

  /** Adds bytes, best in the order of the file; false when there is no space, and nothing was added. */
  add(seen: SeenBytes): boolean {
    const { offset, bytes } = seen;
    if (this.#length + bytes.length > LIMITS.chunkBytesMax) return false;
    const part = this.#partFor(seen);
    if (part === undefined) return false;
    const last = part.ranges.at(-1);
    if (last !== undefined && goesOn(last, offset, this.#length)) last.length += bytes.length;
    else part.ranges.push({ offset, length: bytes.length, at: this.#length });
    this.#bytes.push(bytes);
    this.#length += bytes.length;
    return true;
  }

  /** As {@link add}, best region by region. A pack takes bytes of one of the two kinds. */
  addHeld({ bytes, chunk, offset, ...versions }: HeldBytes): boolean {
    if (this.#length + bytes.length > LIMITS.chunkBytesMax) return false;
    const { partsPerChunk, rangesPerPart } = this.#limits;
    const copy = { chunk, offset, length: bytes.length, at: this.#length };
    const last = this.#heldParts.at(-1);
    if (last && isSameRegion(last.versions, versions) && last.copies.length < rangesPerPart) {
      last.versions = { ...versions, from: Math.min(versions.from, last.versions.from) };
      last.copies.push(copy);
    } else if (this.partCount >= partsPerChunk) return false;
    else this.#heldParts.push({ versions, copies: [copy] });
    this.#bytes.push(bytes);
    this.#length += bytes.length;
    return true;
  }

  #partFor({ ino, contentVersion, beside }: SeenBytes): Part | undefined {
    const { filesPerChunk, partsPerChunk, rangesPerPart } = this.#limits;
    const last = this.#parts.at(-1);
    const isSame = last?.ino === ino && last.contentVersion === contentVersion;
    if (isSame && hasSpace(last, beside, rangesPerPart)) {
      if (beside !== undefined) last.beside?.push(...beside);
      return last;
    }
    if (this.#parts.length >= partsPerChunk) return undefined;
    const isMoreFiles = !this.#files.has(ino) && this.#files.size >= filesPerChunk;
    if (isMoreFiles) return undefined;
    this.#files.add(ino);
    const part: Part = { ino, contentVersion, ranges: [], beside: beside && [...beside] };
    this.#parts.push(part);
    return part;
  }

  /** The bytes of the chunk. */
  body(): Uint8Array {
    return Buffer.concat(this.#bytes, this.#length);
  }

  /** The commands that put the chunk in the place of what was held, one a part. */
  repacks(chunk: ChunkId): Repack[] {
    const chunkLength = this.#length;
    return this.#heldParts.map(({ versions, copies }) => ({
      op: 'repack',
      ...versions,
      chunk,
      chunkLength,
      copies,
    }));
  }

  /** The commands that have snapshots follow where the present has left other chunks for this one. Else they would keep the same bytes twice. */
  followers(
    chunk: ChunkId,
    from: number,
    contentOf: (ino: InodeNumber) => number | undefined,
  ): Repack[] {
    const chunkLength = this.#length;
    return this.#parts.flatMap(({ ino, ranges, beside = [] }) => {
      const content = beside.length === 0 ? undefined : contentOf(ino);
      if (content === undefined) return [];
      const byRegion = Map.groupBy(beside, ({ offset }) => Math.floor(offset / REGION_BYTES));
      return [...byRegion].flatMap(([region, extents]): Repack | [] => {
        const copies = extents.flatMap((extent) => copyOf(extent, ranges) ?? []);
        if (copies.length === 0) return [];
        return { op: 'repack', content, region, from, chunk, chunkLength, copies };
      });
    });
  }

  /** The commands that put the chunk in the place of what was seen, one a part. */
  operations(chunk: ChunkId): MoveInline[] {
    const chunkLength = this.#length;
    return this.#parts.map(({ ino, contentVersion, ranges, beside }) => ({
      op: 'move-inline',
      ino,
      contentVersion,
      extents: ranges.map(({ offset, length, at }): ExtentWrite => {
        const source = { kind: 'chunk', chunk, chunkOffset: at, chunkLength } as const;
        return { offset, length, source };
      }),
      ...(beside !== undefined && { seen: beside }),
    }));
  }
}

/** Whether a part takes one more range and what is beside it; either all ranges of a part have that or none. */
function hasSpace(part: Part, beside: readonly Extent[] | undefined, max: number): boolean {
  if (part.ranges.length >= max || (part.beside === undefined) !== (beside === undefined))
    return false;
  return (part.beside?.length ?? 0) + (beside?.length ?? 0) <= max;
}

function isSameRegion(a: RegionVersions, b: RegionVersions): boolean {
  return a.content === b.content && a.region === b.region && a.to === b.to;
}

/** Where the bytes of an extent came from, and where they are in the pack. Undefined if they were in no chunk. */
function copyOf(
  { offset, length, source }: Extent,
  ranges: readonly Range[],
): Repack['copies'][number] | undefined {
  const range = ranges.find(
    (one) => one.offset <= offset && offset + length <= one.offset + one.length,
  );
  if (source.kind !== 'chunk' || range === undefined) return undefined;
  return {
    chunk: source.chunk,
    offset: source.chunkOffset,
    length,
    at: range.at + offset - range.offset,
  };
}

function goesOn(last: Range, offset: number, at: number): boolean {
  return last.offset + last.length === offset && last.at + last.length === at;
}
