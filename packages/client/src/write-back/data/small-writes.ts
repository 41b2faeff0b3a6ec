/**
 * Packs the bytes of many small writes into chunks before they are sent. They then bypass the
 * shard's log, from which they would later move to chunks anyway. This applies to files that get
 * many small writes, as databases do, to many new files, and to many files that get a few pages
 * each.
 */
import {
  type BatchStep,
  type ChunkId,
  type ExtentWrite,
  HoldfastError,
  type InodeNumber,
  LIMITS,
} from '@holdfast/protocol';
import { INTENDED_BYTES_MAX } from '../batches/sending-limits.ts';
import { coalesce } from '../coalesce/coalesce.ts';
import type { AnsweredStep, LoggedStep } from '../journal/log-records.ts';
import { allocatedBy, bytesOf, chunkLengths, EXTENT_BYTES } from '../steps.ts';
import { STEPS_OF_CHUNK_MAX } from './sequential-writes.ts';

/** Small writes to one file, or to all new files, are packed once they have this many bytes. */
const PACKED_BYTES_MIN = 64 * 1024;
/**
 * The same threshold for all other files together that get at least a page, or were emptied. Slower
 * writes are better off in the log, where they merge or are overwritten before they move.
 */
const SPREAD_BYTES_MIN = 256 * 1024;
const PAGE_BYTES = 4096;
/** So many new files are packed, however short they are. */
const FILES_MIN = 16;
/** A file with this many bytes shares no chunk, or a long-lived small file would pin them. */
const ALONE_BYTES_MIN = 256 * 1024;
/**
 * Limit on a batch's bytes, without its chunks and last step. Keeps it within LIMITS.entryBytesMax.
 */
const LOG_BYTES_MAX = 512 * 1024;

type SmallWrite = ExtentWrite & { readonly source: { readonly kind: 'inline' } };

/** The small writes that share a chunk. */
type Pack = readonly SmallWrite[];

/** Says how many steps fit into a batch, once it is {@link packed}. */
export class BatchSize {
  /** Small writes are packed once they have this many bytes. */
  readonly #bytesMin: number;
  readonly #files = new Map<InodeNumber, number>();
  #count = 0;
  #smallBytes = 0;
  /** Of the small bytes: those in writes of a page or more, and those within each file's first `#bytesMin`. */
  #pageBytes = 0;
  #firstBytes = 0;
  /** All but the small bytes. */
  #stepBytes = 0;
  #allocatedBytes = 0;

  constructor(bytesMin = PACKED_BYTES_MIN) {
    this.#bytesMin = bytesMin;
  }

  /** Counts the next step of a batch. Returns false if it has to go in the next batch. */
  add(step: LoggedStep): boolean {
    const { operation } = step;
    const first = operation.op === 'write-extents' ? operation.extents[0]?.source : undefined;
    const isFull = this.#logBytes > LOG_BYTES_MAX || this.#smallBytes > LIMITS.chunkBytesMax / 2;
    // All steps that fill one chunk stay together, so the first one needs space for the others.
    const isSameChunk = first?.kind === 'chunk' && first.chunkOffset > 0;
    const steps = first?.kind === 'chunk' ? STEPS_OF_CHUNK_MAX : 1;
    if (!isSameChunk && (isFull || this.#count + steps > LIMITS.batchStepsMax)) return false;
    this.#allocatedBytes += allocatedBy(operation);
    if (this.#allocatedBytes > LIMITS.allocateBytesMax && this.#count > 0) return false;
    this.#count += 1;
    this.#stepBytes += step.bytes;
    if (operation.op !== 'write-extents') return true;
    let ofFile = this.#files.get(operation.ino) ?? 0;
    for (const { length } of operation.extents.filter(isSmall)) {
      this.#firstBytes += Math.max(0, Math.min(length, this.#bytesMin - ofFile));
      if (length >= PAGE_BYTES) this.#pageBytes += length;
      this.#smallBytes += length;
      this.#stepBytes -= length;
      ofFile += length;
    }
    this.#files.set(operation.ino, ofFile);
    this.#stepBytes += operation.extents.length * EXTENT_BYTES;
    return true;
  }

  /**
   * An upper bound on the bytes left for the log, whatever is overwritten. Both terms follow from
   * {@link packsOf}.
   */
  get #logBytes(): number {
    const packedPages = Math.max(0, this.#pageBytes - this.#bytesMin - SPREAD_BYTES_MIN);
    return this.#stepBytes + Math.min(this.#firstBytes, this.#smallBytes - packedPages);
  }
}

/** Coalesces a batch's steps, and packs small writes into chunks, which `store` makes durable. */
export async function packed(
  logged: readonly LoggedStep[],
  store: (bytes: Uint8Array) => Promise<ChunkId>,
  bytesMin = PACKED_BYTES_MIN,
): Promise<readonly BatchStep[]> {
  const steps = coalesce(logged);
  const moved = new Map<ExtentWrite, ExtentWrite>();
  const packs = packsOf(steps, bytesMin);
  const storing = (growsTooMuch(logged, packs) ? [] : packs).map(async (writes) => {
    const body = Buffer.concat(writes.map(({ source }) => source.bytes));
    const chunk = await store(body).catch((error: unknown) => {
      const isRefused = error instanceof HoldfastError && error.kind !== 'outage';
      if (!isRefused || !fitsUnpacked(logged)) throw error;
    });
    if (chunk === undefined) return;
    let chunkOffset = 0;
    for (const write of writes) {
      const source = { kind: 'chunk', chunk, chunkOffset, chunkLength: body.length } as const;
      moved.set(write, { offset: write.offset, length: write.length, source });
      chunkOffset += write.length;
    }
  });
  await Promise.all(storing);
  const lengths = chunkLengths(logged);
  return steps.map(({ timeNs, operation }) => {
    if (operation.op !== 'write-extents') return { timeNs, operation };
    const extents = operation.extents.map((one) => moved.get(one) ?? withLength(one, lengths));
    return { timeNs, operation: { ...operation, extents: adjoined(extents) } };
  });
}

/**
 * Whether packing would make the batch too large: a reference into a chunk takes more bytes than a
 * tiny write, and a batch that is in intent logs cannot be split.
 */
function growsTooMuch(logged: readonly LoggedStep[], packs: readonly Pack[]): boolean {
  let bytes = logged.reduce((sum, step) => sum + step.bytes, 0);
  if (bytes > INTENDED_BYTES_MAX) return false; // BatchSize has allowed for it
  for (const writes of packs) bytes += Math.max(0, writes.length * EXTENT_BYTES - bytesOf(writes));
  return bytes > INTENDED_BYTES_MAX;
}

/** The extent with the final length of its chunk. */
function withLength(extent: ExtentWrite, lengths: ReadonlyMap<ChunkId, number>): ExtentWrite {
  const { source } = extent;
  if (source.kind !== 'chunk') return extent;
  return { ...extent, source: { ...source, chunkLength: lengths.get(source.chunk) as number } };
}

/** Whether a batch fits into the shard's log without packing. */
export function fitsUnpacked(logged: readonly LoggedStep[]): boolean {
  if (logged.reduce((sum, { bytes }) => sum + bytes, 0) <= INTENDED_BYTES_MAX) return true;
  const size = new BatchSize(Number.POSITIVE_INFINITY);
  return logged.every((step) => size.add(step));
}

/**
 * Groups the writes into packs. Small new files get separate ones, or a long-lived file would pin
 * pages that a database overwrites soon.
 */
function packsOf(steps: readonly AnsweredStep[], bytesMin: number): Pack[] {
  if (bytesMin === Number.POSITIVE_INFINITY) return [];
  const created = new Set<InodeNumber | undefined>();
  const emptied = new Set<InodeNumber>();
  const files = new Map<InodeNumber, SmallWrite[]>();
  for (const { operation, answer } of steps) {
    if (answer.created === true) created.add(answer.attributes?.ino);
    if (operation.op === 'set-attributes' && operation.size === 0) emptied.add(operation.ino);
    if (answer.orphan !== undefined) created.delete(answer.orphan);
    if (operation.op !== 'write-extents') continue;
    const writes = files.get(operation.ino) ?? [];
    writes.push(...operation.extents.filter(isSmall));
    if (writes.length > 0) files.set(operation.ino, writes);
  }
  const alone: Pack[] = [];
  const long: SmallWrite[][] = [];
  const small: SmallWrite[][] = [];
  const spread: SmallWrite[][] = [];
  for (const [ino, writes] of files) {
    // A sequential reader then finds neighbouring bytes in one block of the chunk.
    writes.sort((a, b) => a.offset - b.offset);
    const bytes = bytesOf(writes);
    if (bytes >= Math.max(bytesMin, ALONE_BYTES_MIN)) alone.push(writes);
    else if (created.has(ino)) small.push(writes);
    else if (bytes >= bytesMin) long.push(writes);
    else if (bytes >= PAGE_BYTES || emptied.has(ino)) spread.push(writes);
  }
  const areMany = small.length >= FILES_MIN || bytesOf(small.flat()) >= bytesMin;
  return [
    ...alone,
    ...inPacks(long),
    ...inPacks(areMany ? small : []),
    ...inPacks(bytesOf(spread.flat()) >= SPREAD_BYTES_MIN ? spread : []),
  ];
}

function* inPacks(files: readonly SmallWrite[][]): Generator<Pack> {
  const count = LIMITS.chunkFilesMax;
  for (let at = 0; at < files.length; at += count) yield files.slice(at, at + count).flat();
}

/** Merges extents that are adjacent both in the file and in their chunk. */
function adjoined(extents: readonly ExtentWrite[]): ExtentWrite[] {
  const fewer: ExtentWrite[] = [];
  for (const extent of extents) {
    const last = fewer.at(-1);
    if (last === undefined || !goesOn(last, extent)) fewer.push(extent);
    else fewer[fewer.length - 1] = { ...last, length: last.length + extent.length };
  }
  return fewer;
}

function goesOn({ offset, length, source }: ExtentWrite, next: ExtentWrite): boolean {
  if (source.kind !== 'chunk' || next.source.kind !== 'chunk') return false;
  const { chunk, chunkOffset } = next.source;
  return (
    chunk === source.chunk &&
    chunkOffset === source.chunkOffset + length &&
    next.offset === offset + length
  );
}

function isSmall(extent: ExtentWrite): extent is SmallWrite {
  return extent.source.kind === 'inline';
}
