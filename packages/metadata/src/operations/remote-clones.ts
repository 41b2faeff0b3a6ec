/**
 * Clones of snapshots in another shard. That shard holds the snapshot as it would for a local
 * clone. In this shard the clone rests on a remote base (remote-bases.ts), which starts empty.
 *
 * Across the shards the order is hold, then clone; and destroy, then release. A clone that has
 * released its snapshot can never hold it again, so late or repeated commands do no harm.
 */
import {
  type HeldSnapshot,
  HoldfastError,
  type Operation,
  type OperationAnswer,
} from '@holdfast/protocol';
import { waitsForLoan } from '../clones/base-loans.ts';
import { REMOTE_BASE_GENERATION } from '../clones/remote-bases.ts';
import { tallyOf } from '../content/pieces.ts';
import { type Context, volumeOf } from '../context.ts';
import { headType } from '../format/head-types.ts';
import {
  borrowedKey,
  isHeadKey,
  KIND,
  keyIn,
  parseKey,
  pinsKey,
  remoteBaseKey,
  snapshotKey,
  volumeKey,
  whiteoutKey,
} from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import {
  BORROWED,
  type HeadRecord,
  NEW_VOLUME,
  PINS,
  REGION,
  type ShardVolumeRecord,
  SNAPSHOT,
  type SnapshotRecord,
  VOLUME,
  WHITEOUT,
} from '../format/records.ts';
import { REMOTE_BASE } from '../format/shard-records.ts';
import { presentTree, treeAt } from '../snapshots/trees.ts';
import type { Transaction } from '../state/transaction.ts';
import { holdSnapshot } from './clones.ts';
import { releaseHold } from './release.ts';
import { numberOfTree } from './rollback.ts';
import { generationOf } from './snapshots.ts';
import { isDestroyed, markGone, refuseDestroyed } from './tombstones.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** Holds a snapshot for a clone of another shard; see the operation. */
export function holdForRemoteClone(
  context: Context,
  operation: Of<'hold-snapshot'>,
): OperationAnswer {
  const { transaction, home } = context;
  const { by, generation } = operation;
  if (isDestroyed(transaction, by)) {
    throw new HoldfastError('CONFLICT', 'the clone was given up');
  }
  const base = treeAt(transaction, home, generation);
  const present = transaction.read(SNAPSHOT, snapshotKey(base, generation));
  if (present?.clones.includes(by) === true) {
    return { held: heldOf(present, volumeOf({ ...context, volume: base })) };
  }
  generationOf(context, { name: operation.snapshot, generation });
  const held = holdSnapshot(context, { base, generation, by });
  return { held: heldOf(held, held) };
}

function heldOf(
  { usedBytes, usedInodes, nextInode }: SnapshotRecord,
  { depth }: Pick<ShardVolumeRecord, 'depth'>,
): HeldSnapshot {
  return { usedBytes, usedInodes, nextInode, depth };
}

/** Permanently releases the snapshot that a clone in another shard held; see the operation. */
export function releaseForRemoteClone(
  context: Context,
  { by, generation }: Of<'release-snapshot'>,
): OperationAnswer {
  const { transaction, home } = context;
  const tree = transaction.read(VOLUME, volumeKey(by));
  if (tree !== undefined) {
    // Its own clones may have outlived it. They need the other shard's snapshot until its chunks are lent.
    const isGone = isDestroyed(transaction, presentTree(transaction, by));
    if (isGone && !waitsForLoan(transaction, by)) return {};
    throw new HoldfastError('EBUSY', 'the clone is still there');
  }
  const base = treeAt(transaction, home, generation);
  const held = transaction.read(SNAPSHOT, snapshotKey(base, generation));
  if (held?.clones.includes(by) === true) {
    releaseHold(context, { base, baseGeneration: generation, by });
  }
  if (!isDestroyed(transaction, by)) markGone(transaction, by);
  return {};
}

/** Makes a clone and the remote base that it rests on, whatever the snapshot's size; see the operation. */
export function cloneRemote(context: Context, operation: Of<'clone-remote'>): OperationAnswer {
  const { transaction, volume, nowNs } = context;
  const { name, shard, from, generation, held, quotaBytes, quotaInodes } = operation;
  refuseDestroyed(context);
  if (transaction.read(VOLUME, volumeKey(volume)) !== undefined) return { created: false };
  // The remote base stands for the volume of the snapshot.
  const { usedBytes, usedInodes, nextInode, depth } = held;
  const remoteBase = numberOfTree(context);
  const fresh: ShardVolumeRecord = {
    ...NEW_VOLUME,
    name,
    nextInode,
    usedBytes,
    usedInodes,
    quotaBytes: 0,
    quotaInodes: 0,
    depth,
  };
  const newestPin = REMOTE_BASE_GENERATION;
  const closed = { generation: newestPin + 1, newestPin, isClosed: true, isRemoteBase: true };
  transaction.write(VOLUME, volumeKey(remoteBase), { ...fresh, ...closed, cloneCount: 1 });
  transaction.write(PINS, pinsKey(remoteBase), { generations: [newestPin] });
  transaction.write(SNAPSHOT, snapshotKey(remoteBase, newestPin), {
    name: '',
    timeNs: nowNs,
    usedBytes,
    usedInodes,
    nextInode,
    clones: [volume],
    origin: '',
    removed: true, // it has no name, and is deleted with the clone
  });
  transaction.write(REMOTE_BASE, remoteBaseKey(remoteBase), {
    shard,
    volume: from,
    generation,
    holder: volume,
    nextInode,
    copied: new Uint8Array(),
    isWhole: false,
    isLent: false,
  });
  transaction.write(VOLUME, volumeKey(volume), {
    ...fresh,
    quotaBytes,
    quotaInodes,
    baseVolume: remoteBase,
    baseGeneration: newestPin,
    depth: depth + 1,
  });
  return { created: true };
}

/**
 * Adds missing records to a remote base; see the operation. Has no effect if the base is gone or
 * complete.
 */
export function adoptBaseRecords(
  { transaction }: Context,
  { remoteBase, records, chunks, copied }: Of<'adopt-base-records'>,
): OperationAnswer {
  const origin = transaction.read(REMOTE_BASE, remoteBaseKey(remoteBase));
  if (origin === undefined || origin.isWhole) return {};
  for (const [chunk, length] of chunks) {
    transaction.write(BORROWED, borrowedKey(remoteBase, chunk), { length });
  }
  for (const [bare, bytes] of records) {
    adoptOne(transaction, keyIn(remoteBase, bare), bytes);
  }
  const isNext = copied !== undefined && Buffer.compare(copied.from, origin.copied) === 0;
  if (isNext && Buffer.compare(copied.to, origin.copied) > 0) {
    const isWhole = Buffer.compare(copied.to, COPY_END) >= 0;
    const reached = Uint8Array.from(copied.to);
    transaction.write(REMOTE_BASE, remoteBaseKey(remoteBase), {
      ...origin,
      copied: reached,
      isWhole,
    });
  }
  return {};
}

function adoptOne(transaction: Transaction, key: Uint8Array, bytes: Uint8Array | null): void {
  if (!isHeadKey(key)) throw new HoldfastError('BAD_REQUEST', 'not the key of a record');
  const { volume, kind } = parseKey(key);
  const type = headType(kind);
  const mark = whiteoutKey(key);
  const isHere = transaction.read(type, key) !== undefined;
  if (isHere || transaction.read(WHITEOUT, mark) !== undefined) return;
  if (bytes === null) {
    transaction.write(WHITEOUT, mark, { birth: REMOTE_BASE_GENERATION });
    return;
  }
  const record = decoded(type, bytes);
  if (record.birth !== REMOTE_BASE_GENERATION) {
    throw new HoldfastError('BAD_REQUEST', 'a record of another generation');
  }
  const pieces = kind === KIND.region ? REGION.decode(bytes).pieces.all() : [];
  for (const chunk of tallyOf(pieces).chunks.keys()) {
    if (transaction.read(BORROWED, borrowedKey(volume, chunk)) === undefined) {
      throw new HoldfastError('BAD_REQUEST', 'a record without the chunks that it shows');
    }
  }
  transaction.write(type, key, record);
}

function decoded(type: RecordType<HeadRecord>, bytes: Uint8Array): HeadRecord {
  try {
    return type.decode(bytes);
  } catch (cause) {
    if (cause instanceof HoldfastError && cause.code === 'NEWER_FORMAT') throw cause;
    throw new HoldfastError('BAD_REQUEST', 'a record that cannot be decoded', { cause });
  }
}

/** Sorts after the bare keys of all head records. */
export const COPY_END = Uint8Array.of(KIND.blob + 1);
