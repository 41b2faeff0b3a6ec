/** Finds out in which directories of a volume other hosts work too, so that one below them is asked for. */
import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Milliseconds: who wants a directory so soon after it was granted may be at work there. */
const AT_WORK_MS = 2_000;
/** Milliseconds for which it is then avoided. They are few, because the other host may just have looked in once. */
const AVOIDED_MS = 10_000;
/** Milliseconds for which it is remembered that a directory was found to be shared. */
const REMEMBERED_MS = 120_000;

/**
 * The leader tells where others make changes, but not where they read. That is found out by trying: a task in
 * `/jobs/1` first loses the volume to a reader, then `/jobs`, and then asks for its own directory.
 */
export class SharedDirectories {
  readonly #nowMs: () => number;
  #grantedAtMs = new Map<InodeNumber, number>();
  readonly #wantedAtMs = new LRUCache<InodeNumber, number>({
    maxSize: LIMITS.heldDirectoriesMax,
    sizeCalculation: () => 1,
  });
  #others: readonly InodeNumber[] = [];
  #othersAtMs = Number.NEGATIVE_INFINITY;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** LIMITS.heldDirectoriesMax at most. */
  get all(): readonly InodeNumber[] {
    const sinceMs = this.#nowMs() - AVOIDED_MS;
    const oldestFirst = [...this.#wantedAtMs].reverse();
    const wanted = oldestFirst.flatMap(([ino, atMs]) => (atMs > sinceMs ? [ino] : []));
    const others = this.areOthersAtWork ? this.#others : [];
    return [...new Set([...wanted, ...others])].slice(-LIMITS.heldDirectoriesMax);
  }

  /** Whether the leader has just told of changes by other hosts. */
  get areOthersAtWork(): boolean {
    return this.#nowMs() - this.#othersAtMs < AT_WORK_MS;
  }

  /** The leader says where other hosts make changes. True: before this, it had told of none for some seconds. */
  othersAt(places: readonly InodeNumber[]): boolean {
    if (places.length === 0) return false;
    const isNew = this.#nowMs() - this.#othersAtMs > AVOIDED_MS;
    this.#others = places;
    this.#othersAtMs = this.#nowMs();
    return isNew;
  }

  /** These are all that the session holds now; the root stands for the whole volume. */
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

  /** Another host wants a directory. True: it counts as shared, and had not been found so before. */
  recalled(directory: InodeNumber): boolean {
    const grantedAtMs = this.#grantedAtMs.get(directory);
    this.#grantedAtMs.delete(directory);
    if (grantedAtMs === undefined || this.#nowMs() - grantedAtMs > AT_WORK_MS) return false;
    const isNew = !this.wasShared(directory);
    this.#wantedAtMs.set(directory, this.#nowMs());
    return isNew;
  }
}
