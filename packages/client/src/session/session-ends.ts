/** Aborts work in a volume when the session in which it began has ended. */
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';

/** Keeps one abort signal for each volume, created on demand. */
export class SessionEnds {
  readonly #ends = new Map<VolumeNumber, AbortController>();

  /** Aborts, with SESSION_EXPIRED, at the next end of the session with the volume's shard. */
  signalOf(volume: VolumeNumber): AbortSignal {
    const end = this.#ends.getOrInsertComputed(volume, () => new AbortController());
    return end.signal;
  }

  /** To be called before the next session begins. */
  ended(volumes: readonly VolumeNumber[]): void {
    for (const volume of volumes) {
      this.#ends.get(volume)?.abort(new HoldfastError('SESSION_EXPIRED'));
      this.#ends.delete(volume);
    }
  }
}
