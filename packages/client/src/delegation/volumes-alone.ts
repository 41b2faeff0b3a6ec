/** Asks to be the only session that changes a volume: then the kernel may read its files from its own pages. */
import { HoldfastError, type VolumeNumber, type VolumeRecord } from '@holdfast/protocol';

/** Milliseconds of backoff after a refusal, and between refreshes of a volume's policy. */
const ASK_AGAIN_MS = 10_000;

/** What {@link VolumesAlone} works with. */
export interface VolumesAloneOptions {
  /** The operation 'use-alone'; resolves to whether it was granted. */
  readonly ask: (volume: VolumeRecord) => Promise<boolean>;
  /** Reads the volume's record again, for the next call. */
  readonly refresh: (volume: VolumeRecord) => Promise<unknown>;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

interface Asked {
  readonly atMs: number;
  readonly isAlone: Promise<boolean>;
}

/**
 * The volumes with access 'single' that only this session may change. That lasts until the session
 * leaves the volume or ends. It does not leave while files are open there, and its end makes open
 * files stale.
 */
export class VolumesAlone {
  readonly #options: VolumesAloneOptions;
  readonly #asked = new Map<VolumeNumber, Asked>();
  readonly #refreshedAtMs = new Map<VolumeNumber, number>();

  constructor(options: VolumesAloneOptions) {
    this.#options = options;
  }

  /** Whether only this session may change a volume. Count the file as open first, so that the session does not leave. */
  async has(volume: VolumeRecord): Promise<boolean> {
    // Access that was set for a database must be easy to undo, and 'many' is refused while a session uses the volume alone.
    if (volume.policy.access !== 'single' || volume.database !== undefined) {
      this.#refresh(volume);
      return false;
    }
    const known = this.#asked.get(volume.number);
    const asked = known ?? this.#ask(volume);
    const isAlone = await asked.isAlone;
    if (this.#asked.get(volume.number) !== asked) return false; // lost meanwhile
    const isOld = this.#options.nowMs() - asked.atMs > ASK_AGAIN_MS;
    if (!isAlone && isOld) this.#asked.delete(volume.number);
    return isAlone;
  }

  /** An earlier process of this session has opened a file in a volume that only this session may change. */
  reopened(volume: VolumeNumber): void {
    this.#asked.set(volume, { atMs: 0, isAlone: Promise.resolve(true) });
  }

  /** The session has left the volume, or its open files are stale. */
  lost(volume: VolumeNumber): void {
    this.#asked.delete(volume);
  }

  /**
   * Refreshes the policy, since the mount is not notified of changes. A later call retries an
   * outage.
   */
  #refresh(volume: VolumeRecord): void {
    const now = this.#options.nowMs();
    const refreshedAtMs = this.#refreshedAtMs.get(volume.number) ?? Number.NEGATIVE_INFINITY;
    if (now - refreshedAtMs < ASK_AGAIN_MS) return;
    this.#refreshedAtMs.set(volume.number, now);
    this.#options.refresh(volume).catch((error: unknown) => {
      if (!(error instanceof HoldfastError)) throw error;
    });
  }

  #ask(volume: VolumeRecord): Asked {
    const asked = { atMs: this.#options.nowMs(), isAlone: this.#answer(volume) };
    this.#asked.set(volume.number, asked);
    return asked;
  }

  async #answer(volume: VolumeRecord): Promise<boolean> {
    try {
      return await this.#options.ask(volume);
    } catch (error) {
      // After an outage or a refusal, the kernel sends each read to the mount.
      if (!(error instanceof HoldfastError)) throw error;
      return false;
    }
  }
}
