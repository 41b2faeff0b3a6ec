/**
 * Serves a snapshot's records to other shards whose clones hold it, in the form in which clones
 * inherit them. They never change while the snapshot is held, except that garbage (such as dropped
 * contents) may be gone at the next request.
 */
import {
  type BaseEntry,
  type BaseRecords,
  type BaseView,
  type ChunkId,
  HoldfastError,
  type InodeNumber,
  type VolumeNumber,
} from '@holdfast/protocol';
import { shownChunk } from '../content/chunks.ts';
import { tallyOf } from '../content/pieces.ts';
import type { Context } from '../context.ts';
import { headType } from '../format/head-types.ts';
import {
  bareKey,
  blobKey,
  inodeKey,
  isHeadKey,
  KIND,
  keyIn,
  listingKey,
  parseKey,
  rangeOf,
  regionKey,
  snapshotKey,
  xattrsKey,
} from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import {
  DENTRY,
  type HeadRecord,
  INODE,
  LISTING,
  type ListingRecord,
  REGION,
  type RegionRecord,
  SNAPSHOT,
} from '../format/records.ts';
import { recordsAt } from '../snapshots/past-scan.ts';
import { asBorrowed, borrowedRecord } from '../snapshots/versions.ts';
import type { StateSource } from '../state/state.ts';
import type { Transaction } from '../state/transaction.ts';

type Of<Name extends BaseView['view']> = Extract<BaseView, { view: Name }>;

/** The most records and bytes in one response, including prefetched records. */
const RECORDS_MAX = 1024;
const BYTES_MAX = 256 * 1024;
/** The most regions that are prefetched with an inode. */
const REGIONS_BESIDE = 8;

/** Throws ESTALE unless the clone `by` of another shard holds this generation of the tree. */
export function checkHolder(
  transaction: Transaction,
  {
    volume,
    at,
    by,
  }: { readonly volume: VolumeNumber; readonly at: number; readonly by: VolumeNumber },
): void {
  const record = transaction.read(SNAPSHOT, snapshotKey(volume, at));
  if (record?.clones.includes(by) === true) return;
  throw new HoldfastError('ESTALE', 'the snapshot is not held', { detail: { volume, at, by } });
}

/** Gathers records of one generation, each once. */
class Gathering {
  readonly #state: StateSource;
  readonly #context: Context;
  readonly #at: number;
  readonly #seen = new Set<string>();
  readonly entries: BaseEntry[] = [];
  readonly chunks = new Map<ChunkId, number>();
  bytes = 0;

  constructor(state: StateSource, context: Context, at: number) {
    this.#state = state;
    this.#context = context;
    this.#at = at;
  }

  get isFull(): boolean {
    return this.entries.length >= RECORDS_MAX || this.bytes >= BYTES_MAX;
  }

  /** Reads a record and adds it, or adds its absence. */
  read<T extends HeadRecord>(type: RecordType<T>, key: Uint8Array): T | undefined {
    const record = borrowedRecord(this.#state, type, key, this.#at);
    this.add(type, key, record);
    return record;
  }

  add<T extends HeadRecord>(type: RecordType<T>, key: Uint8Array, record: T | undefined): void {
    const name = Buffer.from(key).toString('latin1');
    if (this.#seen.has(name)) return;
    this.#seen.add(name);
    // Encoders give slices of larger buffers.
    const bytes = record === undefined ? null : Uint8Array.from(type.encode(record));
    this.entries.push([Uint8Array.from(bareKey(key)), bytes]);
    this.bytes += key.length + (bytes?.length ?? 0);
    if ((type as unknown) === REGION && record !== undefined) {
      this.#addChunks(record as unknown as RegionRecord);
    }
  }

  #addChunks({ pieces }: RegionRecord): void {
    const { transaction, volume } = this.#context;
    for (const chunk of tallyOf(pieces.all()).chunks.keys()) {
      if (this.chunks.has(chunk)) continue;
      const known = shownChunk(transaction, { volume, chunk });
      if (known === undefined) throw new HoldfastError('CORRUPT', 'an extent of an unknown chunk');
      this.chunks.set(chunk, known.length);
      this.bytes += CHUNK_BYTES;
    }
  }
}

/** About what a chunk's id and length take. */
const CHUNK_BYTES = 40;

/**
 * Returns records by key, and prefetches those likely to be needed next. Throws BAD_REQUEST for
 * anything but a head key.
 */
export function baseRecords(
  state: StateSource,
  context: Context,
  { at, keys }: Of<'base-records'> & { readonly at?: number },
): BaseRecords {
  const gathering = new Gathering(state, context, at ?? 0);
  const wanted = keys.map((bare) => keyIn(context.volume, bare));
  for (const key of wanted) {
    if (!isHeadKey(key)) throw new HoldfastError('BAD_REQUEST', 'not the key of a record');
    gathering.read(headType(parseKey(key).kind), key);
  }
  for (const key of wanted) if (!gathering.isFull) addNext(gathering, context, key);
  const { entries: records, chunks } = gathering;
  return { records, beside: [], chunks: [...chunks] };
}

/** Prefetches the records that a reader of `key` is likely to need next. */
function addNext(gathering: Gathering, { volume }: Context, key: Uint8Array): void {
  const { kind, ino, number } = parseKey(key);
  if (kind === KIND.dentry) {
    const entry = gathering.read(DENTRY, key);
    if (entry === undefined) return;
    gathering.read(LISTING, listingKey(volume, ino, entry.cookie));
    addInode(gathering, volume, entry.ino);
  }
  if (kind === KIND.inode) addInode(gathering, volume, ino);
  if (kind === KIND.region) addBlobs(gathering, volume, { content: ino, index: number });
}

function addInode(gathering: Gathering, volume: VolumeNumber, ino: InodeNumber): void {
  const inode = gathering.read(INODE, inodeKey(volume, ino));
  if (inode === undefined) return;
  gathering.read(headType(KIND.xattrs), xattrsKey(volume, ino));
  if (inode.kind !== 'file') return;
  const { content, regionEnd } = inode;
  for (let index = 0; index < Math.min(regionEnd, REGIONS_BESIDE); index++) {
    if (gathering.isFull) return;
    addBlobs(gathering, volume, { content, index });
  }
}

/** A region, and the inline bytes that it shows. */
function addBlobs(
  gathering: Gathering,
  volume: VolumeNumber,
  { content, index }: { readonly content: number; readonly index: number },
): void {
  const region = gathering.read(REGION, regionKey(volume, content, index));
  if (region === undefined) return;
  for (const blob of tallyOf(region.pieces.all()).blobs) {
    if (gathering.isFull) return;
    gathering.read(headType(KIND.blob), blobKey(volume, content, index, blob));
  }
}

/**
 * Returns the records of a range in key order, as many as fit in one response, with the inodes of
 * listed names.
 */
export async function baseRange(
  state: StateSource,
  context: Context,
  { at = 0, from, to, count }: Of<'base-range'> & { readonly at?: number },
): Promise<BaseRecords> {
  const { volume } = context;
  const found = new Gathering(state, context, at);
  const beside = new Gathering(state, context, at);
  const wanted = Math.min(count, RECORDS_MAX);
  const done = (next?: Uint8Array): BaseRecords => ({
    records: found.entries,
    beside: beside.entries,
    chunks: [...found.chunks],
    ...(next !== undefined && { next: Uint8Array.from(bareKey(next)) }),
  });
  const [first, end] = [keyIn(volume, from), keyIn(volume, to)];
  for (let kind: number = KIND.inode; kind <= KIND.blob; kind++) {
    const range = rangeOf(keyIn(volume, Uint8Array.of(kind)));
    const part = { from: later(range.from, first), to: earlier(range.to, end) };
    if (Buffer.compare(part.from, part.to) >= 0) continue;
    const type = headType(kind);
    for await (const [key, record] of recordsAt(state, type, part, at)) {
      if (found.entries.length >= wanted || found.bytes + beside.bytes >= BYTES_MAX) {
        return done(key);
      }
      // A region that nothing shows may have been deleted since the page was read, and its chunks with it.
      const borrowed =
        kind === KIND.region ? borrowedRecord(state, type, key, at) : asBorrowed(type, record);
      if (borrowed === undefined) continue;
      found.add(type, key, borrowed);
      if (kind === KIND.listing) {
        beside.read(INODE, inodeKey(volume, (borrowed as unknown as ListingRecord).ino));
      }
    }
  }
  return done();
}

function later(a: Uint8Array, b: Uint8Array): Uint8Array {
  return Buffer.compare(a, b) < 0 ? b : a;
}

function earlier(a: Uint8Array, b: Uint8Array): Uint8Array {
  return Buffer.compare(a, b) < 0 ? a : b;
}
