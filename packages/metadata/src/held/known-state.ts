/** The part of a shard's state that a session knows. What is missing is asked for. */
import { HoldfastError, type KnownRecords } from '@holdfast/protocol';
import { recordMissing } from '../ask-until-known.ts';
import { DecodedRecords } from '../decoded-records.ts';
import { keyFromText, keyText } from '../key-text.ts';
import { isHeadKey, parseKey } from '../keys.ts';
import { MemoryState } from '../memory-state.ts';
import type { StateScanner, StateWriter } from '../state.ts';
import { KeyRanges } from './key-ranges.ts';

/** Asks the shard for its records from a key on. Throws outages. */
export type AskRecords = (from: Uint8Array, count: number) => Promise<KnownRecords>;

/** Records that are asked for at a time: at first, and in a row of questions that go on. */
const ASKED_MIN = 64;
const ASKED_MAX = 1024;

/** What a record costs beside its bytes, about. */
const RECORD_OVERHEAD_BYTES = 200;
/** Changes that are kept as values, with up to 32 KiB each: more of them are put where scans find them. */
const VALUES_MAX = 1024;

/**
 * As much of a shard's state as one session knows, with what it has changed itself. It knows ranges of keys:
 * whatever is not in one of them throws BASE_MISSING, for `askUntilKnown`. Scans {@link ask} by themselves.
 */
export class KnownState implements StateWriter, StateScanner {
  readonly decoded = new DecodedRecords();
  readonly isFlat = true;
  readonly #records = new MemoryState();
  readonly #known = new KeyRanges();
  /** Keys outside these ranges that were written here. */
  readonly #written = new Set<string>();
  readonly #ask: AskRecords;
  /** Questions on their way. */
  readonly #asking = new Set<{ readonly from: Uint8Array; readonly told: Promise<boolean> }>();
  #bytes = 0;
  #askedUpTo = '';
  #askedCount = ASKED_MIN;
  #finishedCuts: number | undefined;

  constructor(ask: AskRecords) {
    this.#ask = ask;
  }

  /** Bytes of records that were put: at least those that are kept. */
  get bytes(): number {
    return this.#bytes;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const text = keyText(key);
    const changed = this.decoded.bytesOf(text);
    if (changed !== undefined) return changed ?? undefined;
    if (!this.#isKnown(text)) throw recordMissing(key);
    return this.#records.get(key);
  }

  #isKnown(text: string): boolean {
    return this.#known.endFrom(text) !== undefined || this.#written.has(text);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#change(key);
    this.#put(key, value);
  }

  #put(key: Uint8Array, value: Uint8Array): void {
    this.#records.put(key, value);
    this.#bytes += key.length + value.length + RECORD_OVERHEAD_BYTES;
  }

  delete(key: Uint8Array): void {
    this.#change(key);
    this.#records.delete(key);
  }

  #change(key: Uint8Array): void {
    const text = keyText(key);
    this.decoded.outdated(text);
    if (this.#isKnown(text)) return;
    this.#written.add(text);
    this.#bytes += key.length + RECORD_OVERHEAD_BYTES / 4;
  }

  /** To be called after a change, so that not too much is kept twice. */
  settle(): void {
    if (this.decoded.changes > VALUES_MAX) this.decoded.moveInto(this);
  }

  /**
   * Has the records from a key on told, and keeps them. What is known already may be newer here.
   * False: they do not go with what is known. Nothing is kept, and it is time for a new state.
   */
  async ask(from: Uint8Array): Promise<boolean> {
    while (this.#known.endFrom(keyText(from)) === undefined) {
      // Deleted files are released side by side: each would ask for nearly the same records.
      const near = this.#asking.values().find((other) => isCloseBehind(from, other.from));
      if (near === undefined) {
        const question = { from, told: this.#learn(from) };
        this.#asking.add(question);
        try {
          return await question.told;
        } finally {
          this.#asking.delete(question);
        }
      }
      if (!(await near.told)) return false;
    }
    return true;
  }

  async #learn(from: Uint8Array): Promise<boolean> {
    const first = keyText(from);
    const isNext = first === this.#askedUpTo;
    this.#askedCount = isNext ? Math.min(ASKED_MAX, this.#askedCount * 2) : ASKED_MIN;
    const answer = await this.#ask(Uint8Array.from(from), this.#askedCount);
    const { records, to, finishedCuts } = answer;
    this.#finishedCuts ??= finishedCuts;
    if (finishedCuts !== this.#finishedCuts) return false;
    this.decoded.moveInto(this);
    for (const [key, value] of records) {
      if (!this.#isKnown(keyText(key))) this.#put(key, value);
    }
    this.#askedUpTo = keyText(to);
    this.#known.add(first, this.#askedUpTo);
    return true;
  }

  fetch(key: Uint8Array): Promise<unknown> | undefined {
    const text = keyText(key);
    return this.decoded.find(text) !== undefined || this.#isKnown(text) ? undefined : this.ask(key);
  }

  async *scan(
    from: Uint8Array,
    toExclusive: Uint8Array,
    limit: number,
  ): AsyncGenerator<[Uint8Array, Uint8Array]> {
    const end = keyText(toExclusive);
    let left = limit;
    for (let at = keyText(from); at < end && left > 0; ) {
      const known = this.#known.endFrom(at);
      if (known === undefined) {
        if (!(await this.ask(keyFromText(at))))
          throw new HoldfastError('CORRUPT', 'the shard has deleted what was cut off');
        continue;
      }
      this.decoded.moveInto(this);
      const isLast = known >= end;
      const upTo = isLast ? end : known;
      const page = this.#records.entries(keyFromText(at), keyFromText(upTo), left);
      left -= page.length;
      at = upTo;
      yield* page;
    }
  }
}

/** Whether a key is of one of the next files, so that the records from `first` on will most likely have it. */
function isCloseBehind(key: Uint8Array, first: Uint8Array): boolean {
  if (!isHeadKey(key) || !isHeadKey(first)) return false;
  const [wanted, asked] = [parseKey(key), parseKey(first)];
  const distance = wanted.ino - asked.ino;
  return wanted.kind === asked.kind && distance > 0 && distance < ASKED_MIN;
}
