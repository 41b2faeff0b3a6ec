/** Measures how fast a peer catches up with its copies. */

/** How far a peer is with the partitions that it was behind with. */
export interface RepairProgress {
  /** The most partitions that it was behind with since it last had none. */
  readonly partitions: number;
  /** Milliseconds since it was last seen with so many. */
  readonly elapsedMs: number;
}

/** Remembers where a peer's repair began. It sees only the moments at which somebody asks. */
export class RepairMeter {
  #most = 0;
  #sinceMs = 0;

  note(behindPartitions: number, nowMs: number): RepairProgress {
    if (behindPartitions === 0 || behindPartitions >= this.#most) {
      this.#most = behindPartitions;
      this.#sinceMs = nowMs;
    }
    return { partitions: this.#most, elapsedMs: Math.round(nowMs - this.#sinceMs) };
  }
}
