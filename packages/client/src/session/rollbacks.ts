/** Makes open files stale after their volume was rolled back. */
import type { VolumeNumber } from '@holdfast/protocol';

/** What is known of one volume. */
interface Known {
  /** Rollbacks acknowledged. */
  acknowledged: number;
  pending: Promise<void> | undefined;
}

/** What {@link Rollbacks} works with. */
export interface RollbacksOptions {
  /** Makes the volume's open files stale, and drops what is cached of it. */
  readonly forget: (volume: VolumeNumber, isTaken: boolean) => Promise<void>;
  /** Acknowledges the rollback to the shard. */
  readonly acknowledge: (volume: VolumeNumber) => Promise<unknown>;
}

/**
 * Handles rollbacks, which this client learns of from a refusal. It makes the volume's open files
 * stale before it acknowledges the rollback, so that no earlier work can change the restored
 * volume.
 */
export class Rollbacks {
  readonly #options: RollbacksOptions;
  readonly #volumes = new Map<VolumeNumber, Known>();

  constructor(options: RollbacksOptions) {
    this.#options = options;
  }

  /** Counts the acknowledged rollbacks. Read it before sending, for {@link refused}. */
  acknowledged(volume: VolumeNumber): number {
    return this.#of(volume).acknowledged;
  }

  /**
   * Handles a ROLLED_BACK refusal of a request that was sent at count `acknowledged`. Resolves when
   * the rollback is acknowledged, so that the shard accepts requests again. Throws outages.
   * `isTaken` means that there was no rollback, but another host has had the volume to itself.
   */
  async refused(volume: VolumeNumber, acknowledged: number, isTaken: boolean): Promise<void> {
    const known = this.#of(volume);
    // The request predates an acknowledgement, so its rollback is already handled.
    if (known.acknowledged > acknowledged) return;
    known.pending ??= this.#pass(volume, known, isTaken).finally(() => {
      known.pending = undefined;
    });
    await known.pending;
  }

  async #pass(volume: VolumeNumber, known: Known, isTaken: boolean): Promise<void> {
    await this.#options.forget(volume, isTaken);
    await this.#options.acknowledge(volume);
    known.acknowledged += 1;
  }

  #of(volume: VolumeNumber): Known {
    return this.#volumes.getOrInsertComputed(volume, () => ({
      acknowledged: 0,
      pending: undefined,
    }));
  }
}
