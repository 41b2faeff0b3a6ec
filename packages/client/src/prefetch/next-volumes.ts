/** Notices a program that looks at one volume after the other, as `ls -l` of the mount's root does. */
import type { VolumeRecord } from '@holdfast/protocol';

/** Volumes that must be looked up in the order of the listing before others are prefetched. */
const ROW_MIN = 3;
/** Volumes in a row that may be left out: those of the type block are not looked up. */
const SKIPPED_MAX = 32;
/** Volumes that are prefetched at a time. Their commits share the flushes of the log. */
const AHEAD = 64;

/** Each volume needs a read delegation, which is a commit. One after the other, they would take most of the time. */
export class NextVolumes {
  #listed: readonly VolumeRecord[] = [];
  /** The position of the next lookup that continues the row. */
  #expected = 0;
  #row = 0;
  #prefetched = 0;

  /** A program has begun to list these volumes. */
  listed(volumes: readonly VolumeRecord[]): void {
    this.#listed = volumes;
    this.#expected = 0;
    this.#row = 0;
    this.#prefetched = 0;
  }

  /** A volume was looked up. Returns those to prefetch now. */
  after({ number }: VolumeRecord): readonly VolumeRecord[] {
    const near = this.#listed.slice(this.#expected, this.#expected + SKIPPED_MAX);
    const skipped = near.findIndex((one) => one.number === number);
    if (skipped < 0) return [];
    this.#expected += skipped + 1;
    this.#row += 1;
    if (this.#row < ROW_MIN || this.#prefetched - this.#expected > AHEAD / 2) return [];
    const from = Math.max(this.#prefetched, this.#expected);
    this.#prefetched = from + AHEAD;
    return this.#listed.slice(from, this.#prefetched);
  }
}
