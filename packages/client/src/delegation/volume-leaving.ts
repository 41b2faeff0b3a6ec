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
  /** The last step of those, which opening a file waits for. */
  readonly #lastSteps = new Map<VolumeNumber, Promise<boolean>>();

  /** `settled` resolves when a file counts as closed whose close(2) has returned. */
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

  /** To be awaited after a file was counted as open, and before it is: the volume may just be left. */
  async over(volume: VolumeNumber): Promise<void> {
    await this.#lastSteps.get(volume)?.catch(() => {});
  }

  async #leave(volume: VolumeNumber): Promise<boolean> {
    const openAtFirst = [...this.#inUse.openIn(volume)];
    for (const ino of openAtFirst) {
      // Files may be opened meanwhile: a close may have to wait until they are.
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
