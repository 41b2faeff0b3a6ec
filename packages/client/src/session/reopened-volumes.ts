/** Notifies shards that this process continues the session of an earlier one. */
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import type { Volumes } from '../admin/volumes.ts';
import { addressOf } from '../file-system/file-data.ts';
import type { WriteBack } from '../write-back/write-back.ts';

/** Milliseconds of backoff after an outage. */
const RESUME_AGAIN_MS = 1_000;

/**
 * Starts heartbeats for reopened files even if their programs are idle. Otherwise the shard would
 * end the session, with its locks and open files.
 */
export class ReopenedVolumes {
  readonly #session: WriteBack;
  readonly #volumes: Volumes;
  readonly #known = new Set<VolumeNumber>();

  constructor(session: WriteBack, volumes: Volumes) {
    this.#session = session;
    this.#volumes = volumes;
  }

  add(volume: VolumeNumber): void {
    if (this.#known.has(volume)) return;
    this.#known.add(volume);
    void this.#resume(volume);
  }

  /** Any query starts the session's heartbeats, and this one causes no recall. */
  async #resume(volume: VolumeNumber): Promise<void> {
    try {
      await this.#session.view(addressOf(await this.#volumes.byNumber(volume)), { view: 'space' });
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      if (error.kind === 'outage' && error.code !== 'SHUTTING_DOWN')
        setTimeout(() => void this.#resume(volume), RESUME_AGAIN_MS).unref();
    }
  }
}
