/**
 * Tracks which open files are stale after a rollback, a loss of changes or the end of a session.
 */
import type { ShardId, VolumeNumber } from '@holdfast/protocol';

/**
 * Why work is stale: its volume was rolled back, or its shard ended the session or refused changes.
 */
export type VoidReason = 'ROLLED_BACK' | 'SESSION_EXPIRED';

/**
 * Numbers the events that make work stale, in the order in which this client learns of them. Work
 * takes the {@link moment} when it begins, and its commands are refused if such an event follows.
 */
export class StaleFiles {
  #moment = 0;
  readonly #volumes = new Map<VolumeNumber, { moment: number; reason: VoidReason }>();
  readonly #shards = new Map<ShardId, number>();

  /** The generation, which grows with each event that makes work stale. */
  get moment(): number {
    return this.#moment;
  }

  /** Makes all earlier work in a volume stale. */
  voidVolume(volume: VolumeNumber, reason: VoidReason): void {
    this.#volumes.set(volume, { moment: ++this.#moment, reason });
  }

  /** Makes all earlier work in the volumes of a shard stale. */
  sessionEnded(shard: ShardId): void {
    this.#shards.set(shard, ++this.#moment);
  }

  /** Why work begun in generation `moment` is stale. Undefined if it is not. */
  since(
    moment: number,
    { shard, volume }: { readonly shard: ShardId; readonly volume: VolumeNumber },
  ): VoidReason | undefined {
    if ((this.#shards.get(shard) ?? 0) > moment) return 'SESSION_EXPIRED';
    const last = this.#volumes.get(volume);
    return last !== undefined && last.moment > moment ? last.reason : undefined;
  }
}
