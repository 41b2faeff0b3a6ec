/** Remembers which open files are void, after a rollback, a loss of changes or the end of a session. */
import type { ShardId, VolumeNumber } from '@holdfast/protocol';

/** Why something is void: its volume was rolled back, or its shard ended the session or refused its changes. */
export type VoidReason = 'ROLLED_BACK' | 'SESSION_EXPIRED';

/**
 * When what had been begun became void, in the order in which this client learned of it. Who begins
 * something takes the {@link moment}; what it sends later is refused here if it became void in between.
 */
export class StaleFiles {
  #moment = 0;
  readonly #volumes = new Map<VolumeNumber, { moment: number; reason: VoidReason }>();
  readonly #shards = new Map<ShardId, number>();

  /** Grows with each event that makes something void. */
  get moment(): number {
    return this.#moment;
  }

  /** All that was begun in a volume is void. */
  voidVolume(volume: VolumeNumber, reason: VoidReason): void {
    this.#volumes.set(volume, { moment: ++this.#moment, reason });
  }

  /** All that was begun in the volumes of a shard is void. */
  sessionEnded(shard: ShardId): void {
    this.#shards.set(shard, ++this.#moment);
  }

  /** Why what was begun at a moment is void by now; undefined when it is not. */
  since(
    moment: number,
    { shard, volume }: { readonly shard: ShardId; readonly volume: VolumeNumber },
  ): VoidReason | undefined {
    if ((this.#shards.get(shard) ?? 0) > moment) return 'SESSION_EXPIRED';
    const last = this.#volumes.get(volume);
    return last !== undefined && last.moment > moment ? last.reason : undefined;
  }
}
