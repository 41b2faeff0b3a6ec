/**
 * Lets consecutive calls share one bounded wait, so that cleanup after a failure does not wait
 * again.
 */
import type { ShardId } from '@holdfast/protocol';

/** Milliseconds that every call gets, because even a long outage may just have ended. */
const CHANCE_MS = 2_000;
/** Milliseconds without a failed try after which a shard's outage is over. Longer than one try. */
const FORGOTTEN_MS = 10_000;

/** Tracks when the outage of the whole cluster began, and that of each shard. */
export class OutageWait {
  #sinceMs: number | undefined;
  readonly #shards = new Map<ShardId, { readonly sinceMs: number; readonly lastMs: number }>();

  /** A try got no answer from the shard's leader. */
  failed(shard: ShardId): void {
    const lastMs = performance.now();
    this.#sinceMs ??= lastMs;
    this.#shards.set(shard, { sinceMs: this.#sinceMsOf(shard) ?? lastMs, lastMs });
  }

  /** The shard's leader has answered. */
  answered(shard: ShardId): void {
    this.#sinceMs = undefined;
    this.#shards.delete(shard);
  }

  /**
   * The rest of a wait of `limitMs` that began with the outage of the cluster or of `shard`. A
   * limit of 0, which means for ever, stays 0.
   */
  leftOf(limitMs: number, shard?: ShardId): number {
    const nowMs = performance.now();
    const ownMs = shard === undefined ? undefined : this.#sinceMsOf(shard);
    const lastedMs = nowMs - Math.min(this.#sinceMs ?? nowMs, ownMs ?? nowMs);
    return Math.min(limitMs, Math.max(CHANCE_MS, limitMs - lastedMs));
  }

  #sinceMsOf(shard: ShardId): number | undefined {
    const outage = this.#shards.get(shard);
    if (outage === undefined) return undefined;
    return performance.now() - outage.lastMs < FORGOTTEN_MS ? outage.sinceMs : undefined;
  }
}
