/** The part of a shard's state that a session knows. What is missing is asked for. */
import { type ChunkId, HoldfastError, type KnownRecords } from '@holdfast/protocol';
import { keyFromText, keyText } from '../format/key-text.ts';
import { chunkIn, isHeadKey, KIND, parseKey } from '../format/keys.ts';
import { CHUNK } from '../format/records.ts';
import { recordMissing } from '../state/ask-until-known.ts';
import { DecodedRecords } from '../state/decoded-records.ts';
import { MemoryState } from '../state/memory-state.ts';
import type { StateScanner, StateWriter } from '../state/state.ts';
import { KeyRanges } from './key-ranges.ts';
import { PAGE_RECORDS, PageChoice, type WantedPage } from './page-choice.ts';

/** Asks the shard for its records from a key on: see the view 'records'. Throws outages. */
export type AskRecords = (from: Uint8Array, count: number, since?: number) => Promise<KnownRecords>;

/** Records that are asked for at a time, in a row of questions that go on. */
const ASKED_MAX = 1024;
/** Chunks whose lengths are kept when all else is forgotten, and the bytes that one of them takes, about. */
const CHUNK_LENGTHS_MAX = 131_072;
const CHUNK_LENGTH_BYTES = 100;

/** What a record costs beside its bytes, about. */
const RECORD_OVERHEAD_BYTES = 200;
/** Changes that are kept as values, with up to 32 KiB each: more of them are put where scans find them. */
const VALUES_MAX = 1024;
/** Pieces that an ordinary write replaces in a region, at most. The limits of a batch allow for these. */
const ORDINARY_PIECES = 4;

/**
 * As much of a shard's state as one session knows, with what it has changed itself. It knows ranges of keys:
 * whatever is not in one of them throws BASE_MISSING, for `askUntilKnown`. Scans {@link ask} by themselves.
 */
export class KnownState implements StateWriter, StateScanner {
  readonly decoded = new DecodedRecords();
  readonly isOfHolder = true;
  readonly chunkLengths: Map<ChunkId, number>;
  readonly pause: () => Promise<void>;
  /** Pieces beyond the ordinary that {@link willRecount} was told of. */
  recounts = 0;
  readonly #records = new MemoryState();
  readonly #known = new KeyRanges();
  #pages = new PageChoice(this.#known);
  /** Keys outside these ranges that were written here. */
  readonly #written = new Set<string>();
  readonly #ask: AskRecords;
  /** Questions on their way. */
  readonly #asking = new Set<WantedPage & { readonly told: Promise<boolean> }>();
  #bytes = 0;
  #askedUpTo = '';
  #askedCount = PAGE_RECORDS;
  #finishedCuts: number | undefined;
  /** Log index of the newest answer. Later ones need be no newer: the records that are kept here are just as old. */
  #applied: number | undefined;

  constructor(ask: AskRecords, chunkLengths = new Map<ChunkId, number>(), pause = async () => {}) {
    this.#ask = ask;
    this.pause = pause;
    this.chunkLengths = chunkLengths;
  }

  /** A state that knows only the lengths of chunks: these never change. */
  emptied(): KnownState {
    const isTooMany = this.chunkLengths.size > CHUNK_LENGTHS_MAX;
    const next = new KnownState(this.#ask, isTooMany ? undefined : this.chunkLengths, this.pause);
    next.#pages = new PageChoice(next.#known, this.#pages);
    return next;
  }

  /** Bytes of memory that it takes, about; without the lengths of chunks that it has taken over. */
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
    this.#bytes += bytesOf(key, value) - bytesOf(key, this.#records.get(key));
    this.#records.put(key, value);
  }

  delete(key: Uint8Array): void {
    this.#change(key);
    this.#bytes -= bytesOf(key, this.#records.get(key));
    this.#records.delete(key);
  }

  #change(key: Uint8Array): void {
    const text = keyText(key);
    this.decoded.outdated(text);
    if (this.#isKnown(text)) return;
    this.#written.add(text);
    this.#bytes += key.length + RECORD_OVERHEAD_BYTES / 4;
  }

  willRecount(pieces: number): void {
    this.recounts += Math.max(0, pieces - ORDINARY_PIECES);
  }

  /** To be called after a change, so that not too much is kept twice. */
  settle(): void {
    if (this.decoded.changes > VALUES_MAX) this.decoded.moveInto(this);
  }

  /**
   * Has the records around a key told, and keeps them. What is known already may be newer here.
   * False: they do not go with what is known. Nothing is kept, and it is time for a new state.
   */
  async ask(key: Uint8Array): Promise<boolean> {
    for (const page of this.#pages.pagesFor(key)) {
      if (!(await this.#askFor(page, key))) return false;
    }
    return true;
  }

  async #askFor(page: WantedPage, wanted: Uint8Array): Promise<boolean> {
    const { from } = page;
    while ([from, wanted].every((key) => this.#known.endFrom(keyText(key)) === undefined)) {
      // Deleted files are released side by side: each would ask for nearly the same records.
      const near = this.#asking.values().find((other) => mayBring(other, from));
      if (near === undefined) {
        const question = { ...page, told: this.#learn(page) };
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

  async #learn({ from, count }: WantedPage): Promise<boolean> {
    const first = keyText(from);
    const isNext = first === this.#askedUpTo;
    this.#askedCount = isNext ? Math.min(ASKED_MAX, this.#askedCount * 2) : count;
    const answer = await this.#ask(Uint8Array.from(from), this.#askedCount, this.#applied);
    const { records, to, finishedCuts, applied } = answer;
    if (applied !== undefined) this.#applied = Math.max(applied, this.#applied ?? 0);
    this.#finishedCuts ??= finishedCuts;
    if (finishedCuts !== this.#finishedCuts) return false;
    const { kind } = parseKey(from);
    const bytesBefore = this.#bytes;
    for (const [key, value] of records) {
      if (this.#isKnown(keyText(key))) continue;
      // A change that is still in `decoded` hides this, and replaces it later.
      this.#put(key, value);
      if (kind !== KIND.chunk) continue;
      this.chunkLengths.set(chunkIn(key), CHUNK.decode(value).length);
      this.#bytes += CHUNK_LENGTH_BYTES;
    }
    this.#pages.told(kind, this.#bytes - bytesBefore);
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

function bytesOf(key: Uint8Array, value: Uint8Array | undefined): number {
  return value === undefined ? 0 : key.length + value.length + RECORD_OVERHEAD_BYTES;
}

/** Whether a page will most likely have a key: it is the first one, or of one of the next files. */
function mayBring({ from: first, count }: WantedPage, key: Uint8Array): boolean {
  if (keyText(key) === keyText(first)) return true;
  if (count === 1 || !isHeadKey(key) || !isHeadKey(first)) return false;
  const [wanted, asked] = [parseKey(key), parseKey(first)];
  const distance = wanted.ino - asked.ino;
  return wanted.kind === asked.kind && distance > 0 && distance < PAGE_RECORDS;
}
