/** Leaves a volume with `access=single` when another host wants it and no file is open here. */
import type { InodeNumber } from '@holdfast/protocol';

/** What {@link Leaving} works with. */
export interface LeavingOptions {
  /** The files of the volume that programs have open. */
  readonly openFiles: () => ReadonlySet<InodeNumber>;
  /** Resolves when every close(2) of a file that has returned is also counted in `openFiles`. */
  readonly settled: (ino: InodeNumber) => Promise<void>;
  /** See Delegation.leave. */
  readonly leave: (isUsed: () => boolean) => Promise<boolean>;
}

/** Decides whether this host leaves one volume, and keeps files from being opened meanwhile. */
export class Leaving {
  readonly #options: LeavingOptions;
  #underWay: Promise<boolean> | undefined;
  /** The last step of the leave in flight. Opening a file waits for it. */
  #lastStep: Promise<boolean> | undefined;

  constructor(options: LeavingOptions) {
    this.#options = options;
  }

  /** Resolves to whether this host goes on using the volume. Throws outages. */
  leave(): Promise<boolean> {
    this.#underWay ??= this.#leave().finally(() => {
      this.#underWay = undefined;
    });
    return this.#underWay;
  }

  /**
   * Waits for a leave in its last step. Call after counting a file as open, and before opening it.
   */
  async over(): Promise<void> {
    await this.#lastStep?.catch(() => {});
  }

  async #leave(): Promise<boolean> {
    const { openFiles, settled, leave } = this.#options;
    const openAtFirst = [...openFiles()];
    for (const ino of openAtFirst) {
      // Opens are not blocked yet, because a close may have to wait for one.
      await settled(ino);
      if (openFiles().has(ino)) return true;
    }
    this.#lastStep = leave(() => openFiles().size > 0);
    try {
      return await this.#lastStep;
    } finally {
      this.#lastStep = undefined;
    }
  }
}
