/** The part of a shard's state that a session has cached. Missing records are fetched. */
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

/** The most records per request. Consecutive requests grow to this size. */
const ASKED_MAX = 1024;
/**
 * The most chunk lengths that are kept when the cache is dropped, and the approximate bytes of
 * each.
 */
const CHUNK_LENGTHS_MAX = 131_072;
const CHUNK_LENGTH_BYTES = 100;

/** The approximate memory overhead of a record. */
const RECORD_OVERHEAD_BYTES = 200;
/**
 * The most changes that stay decoded, at up to 32 KiB each. Beyond that they are encoded into the
 * ordered store.
 */
const VALUES_MAX = 1024;
/** Pieces that an ordinary write replaces in a region, at most. The limits of a batch allow for these. */
const ORDINARY_PIECES = 4;

/**
 * The part of a shard's state that one session has cached, including its own changes. It tracks
 * which key ranges it has. Reading any other key throws BASE_MISSING, for `askUntilKnown`; scans
 * call {@link ask} themselves.
 */
export class KnownState implements StateWriter, StateScanner {
  readonly decoded = new DecodedRecords();
  readonly isOfHolder = true;
  readonly chunkLengths: Map<ChunkId, number>;
  readonly pause: () => Promise<void>;
  /** The pieces reported to {@link willRecount}, beyond those of ordinary writes. */
  recounts = 0;
  readonly #records = new MemoryState();
  readonly #known = new KeyRanges();
  #pages = new PageChoice(this.#known);
  /** Keys outside these ranges that were written here. */
  readonly #written = new Set<string>();
  readonly #ask: AskRecords;
  /** Requests in flight. */
  readonly #asking = new Set<WantedPage & { readonly told: Promise<boolean> }>();
  #bytes = 0;
  #askedUpTo = '';
  #askedCount = PAGE_RECORDS;
  #finishedCuts: number | undefined;
  /**
   * Log index of the newest response. Later responses need not be newer, because the cached records
   * are just as old.
   */
  #applied: number | undefined;

  constructor(ask: AskRecords, chunkLengths = new Map<ChunkId, number>(), pause = async () => {}) {
    this.#ask = ask;
    this.pause = pause;
    this.chunkLengths = chunkLengths;
  }

  /** A new state that keeps only the chunk lengths, which never change. */
  emptied(): KnownState {
    const isTooMany = this.chunkLengths.size > CHUNK_LENGTHS_MAX;
    const next = new KnownState(this.#ask, isTooMany ? undefined : this.chunkLengths, this.pause);
    next.#pages = new PageChoice(next.#known, this.#pages);
    return next;
  }

  /** Its approximate size in bytes, without the chunk lengths inherited from the previous state. */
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

  /** Call this after a change, to bound the records that are kept both decoded and encoded. */
  settle(): void {
    if (this.decoded.changes > VALUES_MAX) this.decoded.moveInto(this);
  }

  /**
   * Fetches and caches the records around a key. Cached records are not overwritten, because they
   * may be newer. Returns false if the response is inconsistent with the cache: it is discarded,
   * and the caller needs a new state.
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
      // Join a nearby request. Deleted files are released concurrently, and each would fetch nearly
      // the same records.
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
    for (let at = keyText(from); at < end && left > 0;) {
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

/** Whether a page is likely to contain a key: its first key, or one of the next few files. */
function mayBring({ from: first, count }: WantedPage, key: Uint8Array): boolean {
  if (keyText(key) === keyText(first)) return true;
  if (count === 1 || !isHeadKey(key) || !isHeadKey(first)) return false;
  const [wanted, asked] = [parseKey(key), parseKey(first)];
  const distance = wanted.ino - asked.ino;
  return wanted.kind === asked.kind && distance > 0 && distance < PAGE_RECORDS;
}
