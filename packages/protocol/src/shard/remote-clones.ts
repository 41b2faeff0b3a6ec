/** Clones of snapshots that lie in another shard: packages/metadata/SNAPSHOTS.md, Clones across shards. */
import type { ChunkId, ShardId, VolumeNumber } from '../ids.ts';

/** A snapshot's record as a clone copies it, or null if there is none. The key omits the volume. */
export type BaseEntry = readonly [key: Uint8Array, record: Uint8Array | null];

/** The initial state of a clone in another shard. */
export interface HeldSnapshot {
  readonly usedBytes: number;
  readonly usedInodes: number;
  /** The snapshot contains no inode with this number or a higher one. */
  readonly nextInode: number;
  /** Below feature level 4: how many bases lie beneath the snapshot's records. */
  readonly depth: number;
}

/** Internal operations on clones across shards. */
export type RemoteCloneOperation =
  /**
   * Pins a snapshot of this volume for `by`, a clone in another shard, as a local clone would,
   * until it is released. A retry gets the same reply (`held`). Errors: ENOENT and OVERLOADED
   * as for clone-volume; CONFLICT once `by` has released it.
   */
  | {
      readonly op: 'hold-snapshot';
      readonly snapshot: string;
      readonly generation: number;
      readonly by: VolumeNumber;
    }
  /**
   * The clone `by` is gone for good: releases the generation of this volume that it pinned (0:
   * none). Idempotent, and succeeds even if the volume does not exist. Refused with EBUSY while
   * `by` exists in this shard, or its clones wait for the loan of the snapshot's chunks.
   */
  | { readonly op: 'release-snapshot'; readonly generation: number; readonly by: VolumeNumber }
  /**
   * Creates the command's volume as a clone of a snapshot that it has pinned in another shard, in
   * constant time. The snapshot's records are copied on demand: see BASE_MISSING. Idempotent.
   */
  | {
      readonly op: 'clone-remote';
      readonly name: string;
      /** Where the snapshot is: shard, volume, generation. */
      readonly shard: ShardId;
      readonly from: VolumeNumber;
      readonly generation: number;
      readonly held: HeldSnapshot;
      readonly quotaBytes: number;
      readonly quotaInodes: number;
    }
  /**
   * Issued by the leader: stores records of a snapshot from another shard in the tree that its
   * clones read. Null marks a record that the snapshot lacks. Existing records are kept. Keys omit
   * the volume. `chunks` lists the chunks that the records refer to, with their lengths. `copied`
   * says that `records` covers all of [from, to); it is ignored unless copying had reached exactly
   * `from`.
   */
  | {
      readonly op: 'adopt-base-records';
      readonly remoteBase: VolumeNumber;
      readonly records: readonly BaseEntry[];
      readonly chunks: readonly (readonly [ChunkId, number])[];
      readonly copied?: { readonly from: Uint8Array; readonly to: Uint8Array };
    };

/**
 * Queries with which the leader of another shard copies records of the snapshot `at` for its clone
 * `by`. Keys omit the volume. Throws ESTALE if the clone has not pinned the snapshot.
 */
export type BaseView =
  /** The records of these keys, plus a prefetch of those likely to be needed next. */
  | {
      readonly view: 'base-records';
      readonly by: VolumeNumber;
      readonly keys: readonly Uint8Array[];
    }
  /** At most `count` records of [from, to). */
  | {
      readonly view: 'base-range';
      readonly by: VolumeNumber;
      readonly from: Uint8Array;
      readonly to: Uint8Array;
      readonly count: number;
    };

/** Records of a snapshot for a clone in another shard. */
export interface BaseRecords {
  readonly records: readonly BaseEntry[];
  /** base-range: related records outside the range. */
  readonly beside: readonly BaseEntry[];
  /** The chunks that the records refer to, and their lengths. */
  readonly chunks: readonly (readonly [ChunkId, number])[];
  /** base-range: the key at which to continue; absent at the end. */
  readonly next?: Uint8Array;
}
