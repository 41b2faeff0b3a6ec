/** What the leader of a shard needs to move bytes into chunks. */

import type { ChunkReader, ChunkWriter, CopyPolicy } from '@holdfast/chunks';
import type { StateSource } from '@holdfast/metadata';
import type { ChunkId, CommandResult, Operation, ShardId, VolumeNumber } from '@holdfast/protocol';
import type { Workers } from '@holdfast/runtime';
import type { InlineLimits } from './limits.ts';
import type { InlineMetrics } from './metrics.ts';

/** Where inline bytes go. */
export interface InlineDestination {
  /** Stores chunks, which are then durable on enough peers; reads those of regions in many pieces. */
  readonly chunks: Pick<ChunkWriter, 'write' | 'fenced'> & Pick<ChunkReader, 'read'>;
  /** Copies that a volume wants; undefined when it is gone, or so many peers are down that it would only hold others up. Rejects in an outage. */
  readonly policyOf: (volume: VolumeNumber) => Promise<CopyPolicy | undefined>;
  readonly metrics: InlineMetrics;
  /** Told why a round has failed. Nothing is lost, and a later round tries again. */
  readonly onError?: (shard: ShardId, error: unknown) => void;
  readonly limits?: Partial<InlineLimits>;
}

/** Options of InlineMover. */
export interface InlineMoverOptions extends InlineDestination {
  readonly workers: Workers;
  readonly shard: ShardId;
  readonly state: StateSource;
  /** Proposes an operation of the shard's own, in the turn of the call. Rejects as ShardHost.propose. */
  readonly propose: (operation: Operation, volume: VolumeNumber) => Promise<CommandResult>;
  /** Deletes chunks on all their replicas, as far as these can be reached. */
  readonly deleteChunks: (chunks: readonly ChunkId[]) => Promise<unknown>;
  /** Milliseconds on a clock that never goes back. */
  readonly now: () => number;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}
