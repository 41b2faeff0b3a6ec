/**
 * Copies one record of a base into a tree that is being flattened. Afterwards the tree and each of its snapshots show the same
 * as before without reading that record of the base, and the tree counts the base's chunks that the record refers to.
 */
import type { InodeNumber } from '@holdfast/protocol';
import { countInherited } from '../content/chunks.ts';
import { cutOffIn, isCutOff } from '../content/cuts.ts';
import { tallyOf } from '../content/pieces.ts';
import { type Context, volumeOf } from '../context.ts';
import { headType } from '../format/head-types.ts';
import {
  blobKey,
  contentCutKey,
  historyKey,
  inodeKey,
  inVolume,
  KIND,
  parseKey,
  perInodeKey,
  versionsKey,
  whiteoutKey,
} from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import {
  BLOB,
  type HeadRecord,
  HISTORY,
  INODE,
  REGION,
  type RegionRecord,
  VERSIONS,
  WHITEOUT,
} from '../format/records.ts';
import { MARK } from '../format/shard-records.ts';
import { keepVersion } from '../snapshots/history.ts';
import { isPinned } from '../snapshots/pins.ts';
import { FIRST_GENERATION } from '../snapshots/versions.ts';

/** The death of a record that the tree still shows. */
const ALIVE = Number.POSITIVE_INFINITY;

/** What copying inline bytes costs, beside a record or a chunk, which cost 1. */
const BYTES_PER_COST = 1024;

/** A version of a record in the tree itself. */
interface Version<T> {
  readonly record: T;
  readonly death: number;
}

/** Copies the record of a key that the base has written or deleted. Blobs go with their region. Returns the cost. */
export function copyUp(context: Context, key: Uint8Array): number {
  const { kind, ino } = parseKey(key);
  const type = headType(kind);
  const record = inherited(context, type, key);
  if (record === undefined) hideDeeper(context, type, key);
  else if (isUntouched(context, key))
    place(context, type, key, record, deathOf(context, key, record));
  if (kind === KIND.inode) markInline(context, ino);
  return kind === KIND.region ? 1 + takeContent(context, key) : 1;
}

/** The record as the base's snapshot shows it. */
function inherited<T extends HeadRecord>(
  context: Context,
  type: RecordType<T>,
  key: Uint8Array,
): T | undefined {
  const { baseVolume, baseGeneration } = volumeOf(context);
  if (baseVolume === 0) return undefined;
  return context.transaction.inheritedFrom(type, inVolume(key, baseVolume), baseGeneration);
}

/** Takes over the base's whiteout, if that hides a record of a deeper base. */
function hideDeeper(context: Context, type: RecordType<HeadRecord>, key: Uint8Array): void {
  const base = { ...context, volume: volumeOf(context).baseVolume };
  if (inherited(base, type, key) === undefined) return;
  context.transaction.write(WHITEOUT, whiteoutKey(key), { birth: FIRST_GENERATION });
}

/** Once a tree has written or deleted a record, its history has the inherited version for all snapshots that saw it. */
function isUntouched({ transaction }: Context, key: Uint8Array): boolean {
  return ![key, versionsKey(key), whiteoutKey(key)].some((one) => transaction.isStored(one));
}

/** Stores an inherited record as a head, or in history if it has died and a snapshot saw it. */
function place<T extends HeadRecord>(
  context: Context,
  type: RecordType<T>,
  key: Uint8Array,
  record: T,
  death: number,
): void {
  const { transaction, volume } = context;
  if (death === ALIVE) {
    transaction.write(type, key, record);
    return;
  }
  const life = { birth: FIRST_GENERATION, death };
  const isSeen = isPinned(transaction, volume, { ...life, newestPin: volumeOf(context).newestPin });
  if (isSeen) keepVersion(transaction, key, { ...life, record: type.encode(record) });
  // Otherwise the base's record could still be read, and its chunks be released without having been counted.
  transaction.write(WHITEOUT, whiteoutKey(key), { birth: isSeen ? death : FIRST_GENERATION });
}

/**
 * The generation from which the tree has not shown an inherited record. A record can die untouched: deleting a large file leaves
 * the regions that it inherited, and the snapshot may have held garbage already.
 */
function deathOf(context: Context, key: Uint8Array, record: HeadRecord): number {
  const { kind, ino, volume } = parseKey(key);
  if (kind === KIND.region) return deathOfRegion(context, key, record as RegionRecord);
  if (kind !== KIND.xattrs) return ALIVE;
  return isNeverShown(context, inodeKey(volume, ino)) ? FIRST_GENERATION : ALIVE;
}

/** Whether an inode was an orphan in the base, or in one that is flattened already and has left its whiteout. */
function isNeverShown(context: Context, key: Uint8Array): boolean {
  if (inherited(context, INODE, key) === undefined) return true;
  const { transaction } = context;
  const isHidden = transaction.read(WHITEOUT, whiteoutKey(key))?.birth === FIRST_GENERATION;
  return isHidden && !transaction.isStored(key) && !transaction.isStored(versionsKey(key));
}

function deathOfRegion(context: Context, key: Uint8Array, region: RegionRecord): number {
  const { transaction, volume } = context;
  const { ino: content, number: index } = parseKey(key);
  const owner = region.owner === 0 ? content : region.owner;
  const inode = transaction.read(INODE, inodeKey(volume, owner));
  if (inode?.content === content) {
    const cuts = inode.cuts.filter((cut) => isCutOff([cut], index, region));
    // Garbage collection deletes what a marked cut covers, and takes it off the file's bytes.
    const isMarked = cuts.some(({ epoch }) =>
      transaction.isStored(contentCutKey(volume, owner, epoch)),
    );
    return cuts.length === 0 || isMarked ? ALIVE : FIRST_GENERATION;
  }
  for (const { record, death } of history(context, INODE, inodeKey(volume, owner)))
    if (record.content === content) return Math.min(death, cutOffIn(record.cuts, index, region));
  return FIRST_GENERATION;
}

/** The versions of a record in the tree's history, newest first. */
function* history<T>(
  { transaction }: Context,
  type: RecordType<T>,
  key: Uint8Array,
): Generator<Version<T>> {
  for (const [, death] of transaction.read(VERSIONS, versionsKey(key))?.lives.toReversed() ?? []) {
    const version = transaction.read(HISTORY, historyKey(key, death));
    if (version !== undefined) yield { record: type.decode(version.record), death };
  }
}

/** A clone inherits inline bytes but not their marks. */
function markInline(context: Context, ino: InodeNumber): void {
  const { transaction, volume, nowNs } = context;
  const { inlineBytes = 0 } = transaction.read(INODE, inodeKey(volume, ino)) ?? {};
  if (inlineBytes > 0 && !volumeOf(context).isClosed)
    transaction.write(MARK, perInodeKey('inlineFile', volume, ino), { timeNs: nowNs });
}

/** Counts the base's chunks, and copies the inherited blobs, of all versions of a region. Returns the cost. */
function takeContent(context: Context, key: Uint8Array): number {
  const { transaction, volume } = context;
  const head = transaction.isStored(key) ? transaction.read(REGION, key) : undefined;
  const versions = [
    ...(head ? [{ record: head, death: ALIVE }] : []),
    ...history(context, REGION, key),
  ];
  const blobDeaths = new Map<number, number>();
  let cost = 0;
  for (const { record, death } of versions) {
    const { chunks, blobs } = tallyOf(record.pieces.all());
    for (const [chunk, bytes] of chunks) countInherited(transaction, { volume, chunk }, bytes);
    for (const blob of blobs) blobDeaths.getOrInsert(blob, death);
    cost += chunks.size;
  }
  const { ino: content, number: index } = parseKey(key);
  for (const [number, death] of blobDeaths) {
    const at = blobKey(volume, content, index, number);
    const blob = isUntouched(context, at) ? inherited(context, BLOB, at) : undefined;
    if (blob === undefined) continue;
    place(context, BLOB, at, blob, death);
    cost += 1 + blob.bytes.length / BYTES_PER_COST;
  }
  return cost;
}
