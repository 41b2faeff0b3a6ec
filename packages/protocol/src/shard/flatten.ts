/** Flattening clones and rolled back volumes: packages/metadata/SNAPSHOTS.md, Flattening. All of it is since feature level 4. */
import type { ChunkId, ShardId, VolumeNumber } from '../ids.ts';

/** Says that a chunk belongs to another shard, which has lent it for the clone `by`. */
export interface ChunkLoan {
  readonly shard: ShardId;
  readonly by: VolumeNumber;
}

/** Internal operations of a shard's leader. Each has no effect when it is late or repeated. */
export type FlattenOperation =
  /** Begins to copy the records of `base` into `tree`. Has no effect unless that is its base, and neither is busy. */
  | { readonly op: 'begin-flatten'; readonly tree: VolumeNumber; readonly base: VolumeNumber }
  /**
   * Copies some of `keys`, which are all that the base has in [from, to), and moves the tree on to the base's own base at the end.
   * With `base` 0 it deletes their whiteouts, which a tree without a base does not need. Keys omit the volume. Has no effect
   * unless the work has reached exactly `from`.
   */
  | {
      readonly op: 'flatten';
      readonly tree: VolumeNumber;
      readonly base: VolumeNumber;
      readonly from: Uint8Array;
      readonly to: Uint8Array;
      readonly keys: readonly Uint8Array[];
    }
  /**
   * Keeps these chunks of the snapshot that `by` holds, until each is returned. After the last of them, the snapshot is released.
   * EBUSY while this shard has yet to borrow the chunks itself.
   */
  | {
      readonly op: 'lend-chunks';
      readonly generation: number;
      readonly by: VolumeNumber;
      readonly chunks: readonly ChunkId[];
      readonly isLast: boolean;
    }
  /** The other shard has lent all chunks of this remote base. */
  | { readonly op: 'note-loan'; readonly remoteBase: VolumeNumber }
  /** Nothing in the shard of the clone `by` shows these chunks any more. */
  | {
      readonly op: 'return-chunks';
      readonly by: VolumeNumber;
      readonly chunks: readonly ChunkId[];
    };
