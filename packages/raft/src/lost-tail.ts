/** What a replica knows of entries that it had confirmed, and that its disk has lost with the last write. */
import { assert } from './assert.ts';
import type { RaftLog } from './log.ts';
import { refuseMessage } from './message-form.ts';
import type { Heartbeat, HeartbeatReply } from './messages.ts';
import type { LogIndex, LogPlace, Term } from './numbers.ts';
import type { GroupOptions } from './options.ts';

/** Heartbeats in a row that miss an entry before the replica stops. A real loss shows in each, a wrong message only once. */
const MISSES_MAX = 3;
/**
 * Heartbeats in a row that miss nothing before the log counts as whole. The first may have been sent before the lost write
 * was confirmed, and have waited for this start. Too few can only stop the replica.
 */
const FITS_MIN = 20;
/**
 * Election timeouts for which a miss counts when no other heartbeat follows. Not for good: after a wrong one, the group may
 * need this replica's vote to get a leader that could clear it.
 */
const DOUBT_TIMEOUTS = 10;

/** Counts heartbeats in a row that say the same. One that is repeated counts once, and so do all of one tick. */
class Streak {
  length = 0;
  #last: { tick: number; round: number } | undefined;

  add(tick: number, round: number): void {
    if (this.#last?.tick === tick || this.#last?.round === round) return;
    this.#last = { tick, round };
    this.length += 1;
  }

  /** Ticks since the last one; infinite without any. */
  age(tick: number): number {
    return tick - (this.#last?.tick ?? -Infinity);
  }

  end(): void {
    this.length = 0;
    this.#last = undefined;
  }
}

/**
 * A leader may have committed such entries on this replica's word. So once it knows of them, it helps to elect only a log that
 * reaches as far. That is kept in memory: after another start it votes by its log until a leader tells it again.
 */
export class LostTail {
  readonly #log: RaftLog;
  readonly #doubtTicks: number;
  #isPossible: boolean;
  /** Where the log ended before the loss, at least. */
  #end: LogPlace;
  readonly #misses = new Streak();
  readonly #fits = new Streak();

  constructor(
    log: RaftLog,
    { mayHaveLostTail, forgotten }: Pick<GroupOptions, 'mayHaveLostTail' | 'forgotten'>,
    electionTicks: number,
  ) {
    this.#log = log;
    this.#doubtTicks = DOUBT_TIMEOUTS * electionTicks;
    this.#end = forgotten?.end ?? { index: 0, term: 0 };
    this.#isPossible = mayHaveLostTail === true || !this.isMadeUp;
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

  /** Whether the last heartbeat said that this is an old copy of the disk. It takes no part in elections then. */
  isInDoubt(tick: number): boolean {
    return this.#misses.age(tick) < this.#doubtTicks;
  }

  /**
   * Looks at a heartbeat before it is handled. If it counts on an entry that is missing, and no torn write explains that,
   * either the message or our disk is wrong. Throws BAD_REQUEST then, and RaftBug when the leader keeps saying so.
   */
  check(message: Heartbeat, tick: number): void {
    const { confirmed, round } = message;
    if (confirmed === undefined || this.#has(confirmed)) {
      this.#misses.end();
      if (confirmed !== undefined && this.isMadeUp) this.#fits.add(tick, round);
      if (this.#fits.length >= FITS_MIN) this.#isPossible = false;
      return;
    }
    this.#fits.end();
    // What is committed here cannot be replaced.
    if (this.#isPossible && confirmed.index > this.#log.commit) return;
    this.miss(message, tick, `it counts on entry ${confirmed.index}, which is not here`);
  }

  /** Refuses a heartbeat or an answer that is wrong, unless this replica has forgotten something. Throws as {@link check} does. */
  miss(message: Heartbeat | HeartbeatReply, tick: number, why: string): never {
    if (!this.isInDoubt(tick)) this.#misses.end();
    this.#misses.add(tick, message.round);
    assert(
      this.#misses.length < MISSES_MAX,
      'a confirmed entry is missing: were durable entries lost? This host or another one went back in time, and it is not known which; erase no data directory, and read docs/how-to/copied-host.md',
      { from: message.from, why, last: this.#log.lastIndex },
    );
    refuseMessage(message, why);
  }

  /** True when the log lacks what the leader counts on. For a heartbeat that has passed {@link check}. */
  isShownBy({ confirmed }: Heartbeat): boolean {
    if (confirmed === undefined || this.#has(confirmed)) return false;
    const { index, term } = confirmed;
    // Without a term, the leader has cut a later entry. That was committed without us, so a majority of others has this one.
    if (term > 0 && this.isCoveredBy(index, term)) this.#end = confirmed;
    return true;
  }

  /** The lost write may have replaced entries, which are back now: the length of the log says nothing then. */
  #has({ index, term }: LogPlace): boolean {
    const log = this.#log;
    if (term === 0) return index <= (this.#isPossible ? log.commit : log.lastIndex);
    return log.term(index) === 'compacted' || log.has(index, term);
  }
}
