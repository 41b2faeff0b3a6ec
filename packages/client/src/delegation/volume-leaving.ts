/** Leaves a volume with `access=single` when another host wants it and no file is open here. */
import type { NodeReference, VolumeNumber } from '@holdfast/protocol';
import type { FilesInUse } from '../file-system/files-in-use.ts';
import type { VolumeMetadata } from '../file-system/volume-metadata.ts';

/** Leaves volumes that one host at a time may use, when another host wants them and no program has a file open. */
export class VolumeLeaving {
  readonly #inUse: Pick<FilesInUse, 'openIn'>;
  readonly #metadata: Pick<VolumeMetadata, 'leave'>;
  readonly #settled: (node: NodeReference) => Promise<void>;
  readonly #underWay = new Map<VolumeNumber, Promise<boolean>>();
  /** The last step of each leave in flight. Opening a file waits for it. */
  readonly #lastSteps = new Map<VolumeNumber, Promise<boolean>>();

  /** `settled` resolves when every close(2) of a file that has returned is also counted here. */
  constructor(
    inUse: Pick<FilesInUse, 'openIn'>,
    metadata: Pick<VolumeMetadata, 'leave'>,
    settled: (node: NodeReference) => Promise<void>,
  ) {
    this.#inUse = inUse;
    this.#metadata = metadata;
    this.#settled = settled;
  }

  /** Whether programs have files open there. */
  isOpen(volume: VolumeNumber): boolean {
    return this.#inUse.openIn(volume).size > 0;
  }

  /** Resolves to whether this host goes on using the volume. Throws outages. */
  leave(volume: VolumeNumber): Promise<boolean> {
    let leaving = this.#underWay.get(volume);
    if (leaving === undefined) {
      leaving = this.#leave(volume).finally(() => this.#underWay.delete(volume));
      this.#underWay.set(volume, leaving);
    }
    return leaving;
  }

  /**
   * Waits for a leave in its last step. Call after counting a file as open, and before opening it.
   */
  async over(volume: VolumeNumber): Promise<void> {
    await this.#lastSteps.get(volume)?.catch(() => {});
  }

  async #leave(volume: VolumeNumber): Promise<boolean> {
    const openAtFirst = [...this.#inUse.openIn(volume)];
    for (const ino of openAtFirst) {
      // Opens are not blocked yet, because a close may have to wait for one.
      await this.#settled({ volume, ino });
      if (this.#inUse.openIn(volume).has(ino)) return true;
    }
    const lastStep = this.#metadata.leave(volume, () => this.isOpen(volume));
    this.#lastSteps.set(volume, lastStep);
    try {
      return await lastStep;
    } finally {
      this.#lastSteps.delete(volume);
    }
  }
}
