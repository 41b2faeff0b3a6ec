/** Cuts the beginning of a group's log once its state is durable. */
import type { Entry, LogIndex, Term } from '@holdfast/raft';
import type { GroupLog } from './group-log.ts';
import type { StateMachine } from './shard-host.ts';

/** What is kept of a log though the state has it, for followers that are a little behind. */
export interface CompactionTail {
  readonly tailEntries: number;
  readonly tailBytes: number;
}

/** How much of a log is kept and when it is cut. */
export interface CompactionLimits extends CompactionTail {
  /** Entries beyond the tail that bring on the next compaction. */
  readonly everyEntries: number;
  /** Bytes of entries applied since the last one that do. */
  readonly everyBytes: number;
  /** Milliseconds for which the log is kept for a follower that takes no entries: long enough for a restart. */
  readonly silentMs: number;
}

/** Entries that are kept for a follower at most. Each takes memory, also when its data is only on disk. */
const NEEDED_ENTRIES_MAX = 2 ** 18;

/** Options of {@link LogCompaction}. */
export interface LogCompactionOptions {
  readonly log: GroupLog;
  readonly machine: StateMachine;
  readonly limits: CompactionLimits;
  readonly appliedInGroup: () => LogIndex;
  /** See FollowerLag.neededAbove. */
  readonly neededAbove: () => LogIndex;
  /** Entries up to `index` may go. */
  readonly cut: (index: LogIndex, term: Term) => void;
  readonly onError: (error: unknown) => void;
}

/** Cuts one replica's log when it has grown, once its state is durable without what is cut. */
export class LogCompaction {
  readonly #options: LogCompactionOptions;
  #isRunning = false;
  #bytes = 0;
  /** Up to here the log would be cut, if no follower needed it. */
  #due: LogIndex = 0;

  constructor(options: LogCompactionOptions) {
    this.#options = options;
  }

  /** Entries were applied, up to `index`. */
  applied(index: LogIndex, entries: readonly Entry[]): void {
    for (const { data } of entries) this.#bytes += data.byteLength;
    const { limits, log } = this.#options;
    const kept = index - Math.max(this.#due, log.snapshot().index);
    if (kept >= limits.everyEntries + limits.tailEntries || this.#bytes >= limits.everyBytes) {
      this.compact(limits);
    }
  }

  /** Makes the state durable, then cuts all but the tail. One at a time; its errors are fatal. */
  compact(tail: CompactionTail): void {
    const { machine, onError } = this.#options;
    if (this.#isRunning || machine.flushed === undefined) return;
    this.#isRunning = true;
    this.#bytes = 0;
    machine
      .flushed()
      .then((durable) => {
        this.#isRunning = false;
        this.#due = Math.max(this.#due, this.#beforeTail(durable, tail));
        this.cutWhatIsDue();
      })
      .catch(onError);
  }

  /** The state is lost: what was durable in it says nothing of the next one. */
  forget(): void {
    this.#due = 0;
  }

  #beforeTail(durable: LogIndex, { tailEntries, tailBytes }: CompactionTail): LogIndex {
    const { log, appliedInGroup } = this.#options;
    const index = Math.max(log.lastIndex() - tailEntries, log.indexBelow(tailBytes));
    return Math.min(index, durable, appliedInGroup());
  }

  /** To be called now and then: followers that have held up a cut may have moved on. */
  cutWhatIsDue(): void {
    const { log, appliedInGroup, neededAbove, cut } = this.#options;
    if (this.#due < log.firstIndex()) return;
    const needed = neededAbove();
    const isTooMany = log.lastIndex() - needed > NEEDED_ENTRIES_MAX;
    const index = Math.min(this.#due, appliedInGroup(), isTooMany ? Infinity : needed);
    const term = log.term(index);
    if (index >= log.firstIndex() && typeof term === 'number') cut(index, term);
  }
}
