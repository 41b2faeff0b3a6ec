/** What the leader of a volume shard works with. */
import type { ShardHost } from '@holdfast/consensus';
import type { FreedPlace, QueryBase } from '@holdfast/metadata';
import type { ChunkId, HoldfastError, ShardId } from '@holdfast/protocol';
import type { InlineDestination } from '../inline/options.ts';
import type { SyncedLoss, TakeIntents } from './intent-log/replay.ts';
import type { BlockedVolume } from './sessions/blocked-volumes.ts';

/** Options of VolumeService. */
export interface VolumeServiceOptions {
  readonly host: Pick<ShardHost, 'propose' | 'readBarrier' | 'leaderOf' | 'isLeader'>;
  readonly deleteChunks: (chunks: readonly ChunkId[]) => Promise<readonly ChunkId[]>;
  /** See Housekeeping; when absent, this replica is asked alone. */
  readonly confirmFreed?: (
    shard: ShardId,
    freed: readonly FreedPlace[],
  ) => Promise<ReadonlySet<number>>;
  /** See HousekeepingOptions.onRefusal. */
  readonly onReclaimRefused?: (shard: ShardId, error: HoldfastError) => void;
  /** Queries snapshots in other shards that have clones in this one. If absent: NO_QUORUM. */
  readonly queryBase?: QueryBase;
  /** Reads intent logs, wherever they are. NO_QUORUM when absent. */
  readonly takeIntents?: TakeIntents;
  /** Called when intent logs are gone, or cannot be replayed. */
  readonly onSyncedLost?: (loss: SyncedLoss) => void;
  /** Called when a volume has waited for one session for `recallWaitMs`. */
  readonly onBlocked?: (blocked: BlockedVolume) => void;
  /** Where inline writes are eventually moved. If absent, they stay in the metadata. */
  readonly inline?: InlineDestination;
  /** Milliseconds of a monotonic clock. */
  readonly now?: () => number;
  /** Nanoseconds since the epoch. */
  readonly nowNs?: () => bigint;
  /** See SessionLeasesOptions. */
  readonly isPeerDown?: (host: string) => boolean;
  readonly leaseMs?: number;
  readonly collectGraceMs?: number;
  /** Milliseconds that a request waits for a recall. Default: LIMITS.operationWaitMs. */
  readonly recallWaitMs?: number;
}
