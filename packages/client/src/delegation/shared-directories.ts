/** Finds the directories in which other hosts work too, so that a deeper subtree is requested. */
import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** A recall within this many milliseconds of the grant suggests that another host works there. */
const AT_WORK_MS = 2_000;
/**
 * Milliseconds for which the directory is then avoided. The other host may have read it only once.
 */
const AVOIDED_MS = 10_000;
/** Milliseconds for which it is remembered that a directory was found to be shared. */
const REMEMBERED_MS = 120_000;

/**
 * The leader reports where other hosts make changes, but not where they read. That is found by
 * trial: a task in `/jobs/1` first loses the volume to a reader, then `/jobs`, and then requests
 * its own directory.
 */
export class SharedDirectories {
  readonly #nowMs: () => number;
  #grantedAtMs = new Map<InodeNumber, number>();
  readonly #wantedAtMs = new LRUCache<InodeNumber, number>({
    maxSize: LIMITS.delegatedDirectoriesMax,
    sizeCalculation: () => 1,
  });
  #others: readonly InodeNumber[] = [];
  #othersAtMs = Number.NEGATIVE_INFINITY;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** The directories to avoid, at most LIMITS.delegatedDirectoriesMax. */
  get all(): readonly InodeNumber[] {
    const sinceMs = this.#nowMs() - AVOIDED_MS;
    const oldestFirst = [...this.#wantedAtMs].reverse();
    const wanted = oldestFirst.flatMap(([ino, atMs]) => (atMs > sinceMs ? [ino] : []));
    const others = this.areOthersAtWork ? this.#others : [];
    return [...new Set([...wanted, ...others])].slice(-LIMITS.delegatedDirectoriesMax);
  }

  /** Whether the leader has just reported changes by other hosts. */
  get areOthersAtWork(): boolean {
    return this.#nowMs() - this.#othersAtMs < AT_WORK_MS;
  }

  /** Records where other hosts make changes. True if none had been reported for some seconds. */
  othersAt(places: readonly InodeNumber[]): boolean {
    if (places.length === 0) return false;
    const isNew = this.#nowMs() - this.#othersAtMs > AVOIDED_MS;
    this.#others = places;
    this.#othersAtMs = this.#nowMs();
    return isNew;
  }

  /** Records all current write delegations. The root stands for the whole volume. */
  held(directories: Iterable<InodeNumber>): void {
    const before = this.#grantedAtMs;
    const nowMs = this.#nowMs();
    this.#grantedAtMs = new Map([...directories].map((ino) => [ino, before.get(ino) ?? nowMs]));
  }

  /** Whether a directory was found to be shared in the last two minutes. */
  wasShared(directory: InodeNumber): boolean {
    const wantedAtMs = this.#wantedAtMs.peek(directory) ?? Number.NEGATIVE_INFINITY;
    return this.#nowMs() - wantedAtMs <= REMEMBERED_MS;
  }

  /** Records a recall. Returns true if that shows the directory to be shared for the first time. */
  recalled(directory: InodeNumber): boolean {
    const grantedAtMs = this.#grantedAtMs.get(directory);
    this.#grantedAtMs.delete(directory);
    if (grantedAtMs === undefined || this.#nowMs() - grantedAtMs > AT_WORK_MS) return false;
    const isNew = !this.wasShared(directory);
    this.#wantedAtMs.set(directory, this.#nowMs());
    return isNew;
  }
}
