/**
 * Tracks which open files are stale after a rollback, a loss of changes or the end of a session.
 */
import type { ShardId, VolumeNumber } from '@holdfast/protocol';

/**
 * Why work is stale: its volume was rolled back, or its shard ended the session or refused changes.
 */
export type StaleReason = 'ROLLED_BACK' | 'SESSION_EXPIRED';

/**
 * Numbers the events that make work stale, in the order in which this client learns of them. Work
 * takes the {@link generation} when it begins, and its commands are refused if such an event follows.
 */
export class StaleFiles {
  #generation = 0;
  readonly #volumes = new Map<VolumeNumber, { generation: number; reason: StaleReason }>();
  readonly #shards = new Map<ShardId, number>();

  /** The generation, which grows with each event that makes work stale. */
  get generation(): number {
    return this.#generation;
  }

  /** Makes all earlier work in a volume stale. */
  markVolumeStale(volume: VolumeNumber, reason: StaleReason): void {
    this.#volumes.set(volume, { generation: ++this.#generation, reason });
  }

  /** Makes all earlier work in the volumes of a shard stale. */
  sessionEnded(shard: ShardId): void {
    this.#shards.set(shard, ++this.#generation);
  }

  /** Why work begun in generation `generation` is stale. Undefined if it is not. */
  since(
    generation: number,
    { shard, volume }: { readonly shard: ShardId; readonly volume: VolumeNumber },
  ): StaleReason | undefined {
    if ((this.#shards.get(shard) ?? 0) > generation) return 'SESSION_EXPIRED';
    const last = this.#volumes.get(volume);
    return last !== undefined && last.generation > generation ? last.reason : undefined;
  }
}
