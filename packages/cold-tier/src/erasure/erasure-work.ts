/** Finds the chunks that this peer has to convert between copies and parts, and converts them in the background. */
import type { ChunkPlace } from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ClusterMap,
  type ConversionProgress,
  codeOf,
  codeText,
  dueBytesOf,
  type ErasureCode,
  HoldfastError,
  sumOfConversions,
} from '@holdfast/protocol';
import { surveyChunks } from '@holdfast/repair';
import {
  type BulkGate,
  forEachOf,
  type OnFailure,
  pause,
  RateLimiter,
  type Rounds,
  type Workers,
} from '@holdfast/runtime';
import { Converter, type ConverterParts, heldIn } from './converter.ts';
import { goalOf, nextPhase } from './plan.ts';

/** The rest between two passes through all records: so many milliseconds, and so many times as long as the search took. */
const PASS_REST = { ms: 5_000, factor: 50 };
/** The same between two audits, while the peers stay as they are. */
const AUDIT_REST = { ms: 600_000, factor: 50 };
/** The share of a long rest after a pass with failures. All of it fails while the peers are starting. */
const RETRY_SHARE = 0.1;
/** Milliseconds between two passes while changes keep coming. */
const WAKE_GAP_MS = 2_000;
/** As fast as a peer moves copies between its disks. */
const BYTES_PER_SECOND = 32 * 2 ** 20;
const CHUNKS_IN_FLIGHT = 4;
/** Failures that the next pass will not meet, or that the status tells in other ways. */
const PASSING = [
  'STALE_MAP',
  'CHUNK_FREED',
  'CHUNK_MISSING',
  'CONFLICT',
  'UNREACHABLE',
  'OVERLOADED',
];

const NOTHING: ConversionProgress = { toPartsBytes: 0, toCopiesBytes: 0, degradedBytes: 0 };

/** What {@link ErasureWork} works with. */
export interface ErasureWorkParts extends ConverterParts {
  readonly map: { readonly current: ClusterMap | undefined };
  readonly bulk: BulkGate;
  readonly workers: Workers;
}

type Entry = readonly [ChunkId, ChunkPlace];

/**
 * Most work shows in this peer's own records. An audit also asks the other replicas, for what a host that was away or an interrupted
 * run has left there. A cluster that has never had parts does none of this.
 */
export class ErasureWork {
  readonly #parts: ErasureWorkParts;
  readonly #rounds: Rounds;
  readonly #pace = new RateLimiter(BYTES_PER_SECOND, { burstMs: 1_000 });
  readonly #running = new Map<ChunkId, Promise<void>>();
  #progress = NOTHING;
  #codes: readonly ErasureCode[] = [];
  /** The last audit that has left nothing open. `nextMs`: as `performance.now()`. */
  #audited: { readonly epoch: number; readonly nextMs: number } | undefined;

  constructor(parts: ErasureWorkParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add(
      'erasure-coding',
      PASS_REST.ms,
      this.#round.bind(this),
      'registry',
    );
  }

  start(): void {
    this.#rounds.start();
  }

  /** Call when a volume's policy has reached the records, or the map has changed. The rest after a pass can be minutes long. */
  wake(): void {
    this.#rounds.wake(WAKE_GAP_MS);
  }

  close(): Promise<void> {
    return this.#rounds.stop();
  }

  /** Undefined while there is nothing to convert. */
  get progress(): ConversionProgress | undefined {
    return sumOfConversions([this.#progress]);
  }

  /** The codes of the parts that this peer had at its last count. */
  get codes(): readonly ErasureCode[] {
    return this.#codes;
  }

  /** Gives a chunk its copies again, for the archiver. Throws as {@link Converter.convert}, and CONFLICT while a replica is away. */
  async toCopies(chunk: ChunkId, signal: AbortSignal): Promise<void> {
    const map = this.#parts.map.current;
    const converter = map && new Converter(this.#parts, map, signal);
    if (converter?.leads(chunk) !== true || !converter.canRun(chunk))
      throw new HoldfastError('CONFLICT', `chunk ${chunk} waits for all its replicas`);
    await this.#alone(chunk, () => converter.convert(chunk, { isForArchive: true }));
  }

  async #alone(chunk: ChunkId, work: () => Promise<void>): Promise<void> {
    while (this.#running.has(chunk)) await Promise.allSettled([this.#running.get(chunk)]);
    const run = work().finally(() => this.#running.delete(chunk));
    this.#running.set(chunk, run);
    return run;
  }

  async #round(signal: AbortSignal, failed: OnFailure): Promise<number> {
    const map = this.#parts.map.current;
    if (map?.parityMin === undefined) return PASS_REST.ms;
    const beganMs = performance.now();
    await this.#count(new Converter(this.#parts, map, signal), signal);
    const restMs = Math.max(PASS_REST.ms, PASS_REST.factor * (performance.now() - beganMs));
    const isAudit = this.#audited?.epoch !== map.epoch || beganMs >= this.#audited.nextMs;
    if (!isAudit && dueBytesOf(this.#progress) === 0) return restMs;
    const before = this.#progress;
    const { isWhole, askingMs } = await this.#pass(isAudit, signal, failed);
    const nextMs = performance.now() + Math.max(AUDIT_REST.ms, AUDIT_REST.factor * askingMs);
    if (!isWhole) this.#audited = undefined;
    else if (isAudit) this.#audited = { epoch: map.epoch, nextMs };
    if (before !== this.#progress) return PASS_REST.ms;
    return Math.max(isWhole ? restMs : PASS_REST.ms + restMs * RETRY_SHARE, askingMs);
  }

  async #count(converter: Converter, signal: AbortSignal): Promise<void> {
    let sum = NOTHING;
    const codes = new Map<string, ErasureCode>();
    for await (const page of this.#parts.store.conversions.pages()) {
      signal.throwIfAborted();
      for (const entry of page) sum = added(sum, dueOf(converter, entry), 1);
      for (const [, { part }] of page)
        if (part !== undefined) codes.set(codeText(part), { data: part.data, parity: part.parity });
    }
    [this.#progress, this.#codes] = [sum, [...codes.values()]];
  }

  async #pass(isAudit: boolean, signal: AbortSignal, failed: OnFailure) {
    const { store, map, bulk } = this.#parts;
    let [isWhole, askingMs] = [true, 0];
    /** Whether space has lacked for degraded chunks, which may take more of it, and for others. */
    const lacking = new Set<boolean>();
    const converterNow = () => new Converter(this.#parts, map.current as ClusterMap, signal);
    const convert = async (entry: Entry): Promise<void> => {
      const [chunk, { length }] = entry;
      await pause(this.#pace.reserve(length, performance.now()), signal);
      const converter = converterNow();
      const due = dueOf(converter, entry);
      const isDegraded = converter.isDegraded(...entry);
      const isFull = lacking.has(isDegraded) && due?.toCopiesBytes;
      if (!converter.leads(chunk) || !converter.canRun(chunk) || isFull) return;
      try {
        await bulk.run(() => this.#alone(chunk, () => converter.convert(chunk)));
        this.#progress = added(this.#progress, due, -1);
      } catch (error) {
        isWhole = false;
        if (codeOf(error) === 'ENOSPC') lacking.add(isDegraded);
        if (!signal.aborted && !PASSING.includes(codeOf(error) ?? '')) failed(error);
      }
    };
    for await (const page of store.conversions.pages()) {
      if (signal.aborted) break;
      const converter = converterNow();
      const led = page.filter(([chunk]) => converter.leads(chunk) && converter.canRun(chunk));
      const [due, others] = [true, false].map((isDue) =>
        led.filter((entry) => (dueBytesOf(dueOf(converter, entry)) !== 0) === isDue),
      );
      const askedMs = performance.now();
      const odd = isAudit ? await this.#audit(converter, others ?? [], signal) : [];
      askingMs += performance.now() - askedMs;
      isWhole &&= odd !== undefined;
      await forEachOf(
        [...(odd ?? []), ...(due ?? [])],
        CHUNKS_IN_FLIGHT,
        convert,
        () => signal.aborted,
      );
    }
    return { isWhole, askingMs };
  }

  /** The chunks of which a replica has something that it should not. What is only missing is left to repair. Undefined if one is silent. */
  async #audit(
    converter: Converter,
    entries: readonly Entry[],
    signal: AbortSignal,
  ): Promise<Entry[] | undefined> {
    const peersOf = (chunk: ChunkId) => converter.rowOf(chunk);
    const chunks = entries.map(([chunk]) => chunk);
    const found = await surveyChunks(chunks, { call: this.#parts.call, signal, peersOf });
    if (found.values().some((copies) => [...copies.values()].includes(undefined))) return undefined;
    return entries.filter(([chunk, own]) => {
      const held = heldIn(peersOf(chunk).map((peer) => found.get(chunk)?.get(peer)));
      if (!held?.some((one) => one?.part !== undefined)) return false;
      const wish = converter.wishOf(chunk, own);
      const goal = goalOf(wish, held, converter.hostsOf(chunk));
      const steps = nextPhase(goal, held, wish.replicas)?.steps ?? [];
      return goal === 'copies' || steps.some(({ place }) => held[place] !== undefined);
    });
  }
}

/** What a record of this peer shows to be due. */
function dueOf(converter: Converter, [chunk, own]: Entry): ConversionProgress | undefined {
  const { part, length, isStub, notes } = own;
  if (isStub || (part === undefined && !notes?.erasure) || !converter.leads(chunk))
    return undefined;
  const wish = converter.wishOf(chunk, own);
  const goal = goalOf({ ...wish, isCold: true }, [own], converter.hostsOf(chunk));
  if ((goal === 'copies') === (part === undefined)) return undefined;
  if (part === undefined)
    return { ...NOTHING, [wish.isCold ? 'toPartsBytes' : 'warmBytes']: length };
  const degradedBytes = converter.isDegraded(chunk, own) ? length : 0;
  return { ...NOTHING, toCopiesBytes: length, degradedBytes };
}

function added(
  sum: ConversionProgress,
  one: ConversionProgress | undefined,
  sign: 1 | -1,
): ConversionProgress {
  if (one === undefined) return sum;
  const of = (key: keyof ConversionProgress): number =>
    Math.max(0, (sum[key] ?? 0) + sign * (one[key] ?? 0));
  return {
    toPartsBytes: of('toPartsBytes'),
    toCopiesBytes: of('toCopiesBytes'),
    degradedBytes: of('degradedBytes'),
    warmBytes: of('warmBytes'),
  };
}
