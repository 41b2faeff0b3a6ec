/** Finds the files of an uncached directory that nobody changes any more, such as earlier uploads. They may be cached again. */

/** Milliseconds without a change of any old file after which they are cached: at first, and at most. */
export const QUIET_MS_MIN = 8_000;
export const QUIET_MS_MAX = 512_000;
/** Milliseconds for which they must have been cached to be worth a recall. After less, the quiet has to last twice as long. */
export const WORTH_IT_MS = 600_000;

/** Goes by inode numbers, which mostly grow with time. Nothing that is promised rests on it. Times never go back. */
export class OldFiles {
  /** Files with lower numbers count as old. */
  #below: number;
  #quietSinceMs: number;
  #quietMs = QUIET_MS_MIN;
  #cachedSinceMs: number | undefined;

  constructor(nextInode: number, nowMs: number) {
    this.#below = nextInode;
    this.#quietSinceMs = nowMs;
  }

  /** A file of the directory is being changed, renamed or removed. `isCached`: that costs all hosts their caches. */
  changed(file: { readonly ino: number; readonly isCached: boolean }, nowMs: number): void {
    if (file.ino < this.#below) this.#quietSinceMs = nowMs;
    if (!file.isCached || this.#cachedSinceMs === undefined) return;
    const wasWorthIt = nowMs - this.#cachedSinceMs >= WORTH_IT_MS;
    this.#quietMs = wasWorthIt ? QUIET_MS_MIN : Math.min(QUIET_MS_MAX, 2 * this.#quietMs);
    this.#cachedSinceMs = undefined;
  }

  /** The number below which files should be cached now, if that is due. Then all files before `nextInode` count as old. */
  takeQuiet(nextInode: number, nowMs: number): number | undefined {
    if (nowMs - this.#quietSinceMs < this.#quietMs) return undefined;
    const below = this.#below;
    this.#below = nextInode;
    this.#quietSinceMs = nowMs;
    this.#cachedSinceMs ??= nowMs;
    return below;
  }
}
