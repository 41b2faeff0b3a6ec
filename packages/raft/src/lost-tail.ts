/** What a replica knows of entries that it had confirmed, and that its disk has lost with the last write. */
import { assert } from './assert.ts';
import type { RaftLog } from './log.ts';
import type { Heartbeat } from './messages.ts';
import type { LogIndex, LogPlace, Term } from './numbers.ts';

/**
 * A leader may have committed such entries on this replica's word. So once it knows of them, it helps to elect only a log that
 * reaches as far. That is kept in memory: after another start it votes by its log until a leader tells it again.
 */
export class LostTail {
  readonly #log: RaftLog;
  #isPossible: boolean;
  /** Where the log ended before the loss, at least. */
  #end: LogPlace = { index: 0, term: 0 };

  /** See GroupOptions.mayHaveLostTail. */
  constructor(log: RaftLog, isPossible: boolean) {
    this.#log = log;
    this.#isPossible = isPossible;
  }

  /** Whether a log that ends so is at least as complete as ours was (paper section 5.4.1). */
  isCoveredBy(lastIndex: LogIndex, lastTerm: Term): boolean {
    const { index, term } = this.#end;
    return lastTerm > term || (lastTerm === term && lastIndex >= index);
  }

  /** Whether our own log is. */
  get isMadeUp(): boolean {
    return this.isCoveredBy(this.#log.lastIndex, this.#log.lastTerm);
  }

  /** True when the log lacks what the leader counts on. Throws RaftBug when no torn write explains that. */
  isShownBy({ confirmed }: Heartbeat): boolean {
    if (confirmed === undefined) return false;
    const { index, term } = confirmed;
    if (this.#has(confirmed)) {
      if (this.isMadeUp) this.#isPossible = false;
      return false;
    }
    assert(this.#isPossible, 'a confirmed entry is missing: were durable entries lost?', {
      index,
      last: this.#log.lastIndex,
    });
    // Without a term, the leader has cut a later entry. That was committed without us, so a majority of others has this one.
    if (term > 0 && this.isCoveredBy(index, term)) this.#end = confirmed;
    return true;
  }

  /** The lost write may have replaced entries, which are back now: the length of the log says nothing then. */
  #has({ index, term }: LogPlace): boolean {
    const log = this.#log;
    if (index <= log.commit) return true;
    return term === 0 ? !this.#isPossible && index <= log.lastIndex : log.has(index, term);
  }
}
