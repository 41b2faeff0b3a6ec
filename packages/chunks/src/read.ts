/** Reads a chunk from its nearest replica, and asks the next one when that is slow or has a bad copy. */
import type { MemoryFor } from '@holdfast/durable/checksummed-blocks';
import {
  type ChunkId,
  type ChunkPart,
  HoldfastError,
  isDead,
  type PeerNumber,
  piecesOf,
} from '@holdfast/protocol';
import { BoundedWait } from '@holdfast/runtime';
import { RECEIVED_BODIES } from '@holdfast/wire';
import type { ChunkCluster, ChunkConnection } from './cluster.ts';
import { CopyOnThisHost, type Range } from './copy-on-this-host.ts';
import type { ChunkShare } from './parts/coding.ts';
import { gatherParts } from './parts/gather.ts';
import { PartGuesses } from './parts/part-guesses.ts';
import { PeerLoad, readOrder } from './replicas.ts';

/** Milliseconds for one replica to answer a read. */
const READ_MS_MAX = 5_000;
/** Milliseconds for one replica to fetch a chunk from the bucket. */
const FETCH_MS_MAX = 20_000;
/** Milliseconds after which a slow replica is raced by the next: a multiple of what is usual, within bounds. */
const HEDGE_FACTOR = 6;
const HEDGE_MS_MIN = 30;
const HEDGE_MS_MAX = 1_000;
/** Weight of a new sample in the usual latency. */
const SMOOTHING = 0.1;

/** Why others are not waited for: made once, because each read would make an error of its own, with its stack. */
const OVER = new HoldfastError('EINTR', 'another replica has answered');

/** What is probably known of an erasure-coded chunk: who has the range, or else from how many parts it is to be rebuilt. */
interface Guess {
  readonly holder?: PeerNumber | undefined;
  readonly dataParts?: number;
}

/** What a peer says beside the bytes. */
interface Told {
  readonly copies: number;
  readonly part?: ChunkPart;
}

/** Reads chunks from whichever replica answers first, the nearest being asked first. */
export class ChunkReader {
  readonly #cluster: ChunkCluster;
  readonly #load = new PeerLoad();
  readonly #copies: CopyOnThisHost;
  readonly #guesses = new PartGuesses();
  readonly #memoryFor: MemoryFor;
  #usualMs = 20;
  /** Copies of the last chunk that a peer sent: the next one is probably of the same volume. */
  #lastCopies = 0;

  constructor(cluster: ChunkCluster, memoryFor?: MemoryFor) {
    this.#cluster = cluster;
    this.#memoryFor = memoryFor ?? ((bytes) => Buffer.allocUnsafe(bytes));
    this.#copies = new CopyOnThisHost(undefined, memoryFor);
  }

  /**
   * Bytes [offset, offset + length) of a chunk, verified against their checksums. Throws CORRUPT or
   * CHUNK_MISSING when every replica says so, NO_REPLICA when the bounded wait is over, EINTR, and FORBIDDEN
   * when a restricted client lacks the ticket, BUCKET_FAILED for an archived chunk that no replica can fetch.
   */
  read(chunk: ChunkId, offset: number, length: number, signal?: AbortSignal): Promise<Uint8Array> {
    return this.#read({ chunk, offset, length }, signal);
  }

  /** As {@link read}. If the chunk is probably erasure-coded, each piece is asked of the peer that has it. */
  async readOf(range: Range, chunkLength: number): Promise<Uint8Array> {
    const { chunk } = range;
    const code = this.#guesses.codeOf(chunk, chunkLength);
    if (code === undefined) return this.#read(range, undefined);
    const { map } = this.#cluster;
    const holders = this.#guesses.holdersOf(map, chunk);
    const pieces = piecesOf({ ...code, length: chunkLength }, range).map(
      ({ index, offset, length }) => ({ chunk, offset, length, holder: holders[index] }),
    );
    const isAway = (peer: PeerNumber | undefined): boolean =>
      peer === undefined || isDead(map, peer) || this.#load.isSlow(peer);
    // What the other pieces need is among what the lost one is rebuilt from.
    if (pieces.some(({ holder }) => isAway(holder)))
      return this.#read(range, undefined, { dataParts: code.data });
    const found = await Promise.all(
      pieces.map(({ holder, ...piece }) => this.#read(piece, undefined, { holder })),
    );
    if (found.length === 1) return found[0] as Uint8Array;
    const joined = this.#memoryFor(range.length);
    for (const [at, bytes] of found.entries()) {
      joined.set(bytes, (pieces[at]?.offset ?? 0) - range.offset);
      RECEIVED_BODIES.release(bytes);
    }
    return joined;
  }

  async #read(
    range: Range,
    signal: AbortSignal | undefined,
    guess: Guess = {},
  ): Promise<Uint8Array> {
    const { chunk } = range;
    await this.#cluster.ready(signal);
    const wait = new BoundedWait(this.#cluster.operationWaitMs, signal);
    let refused = false;
    for (;;) {
      const { map, identity, restriction } = this.#cluster;
      const ticket = restriction?.ticketFor(chunk);
      const order = readOrder(map, chunk, identity.number, this.#load, this.#lastCopies);
      const peers = guess.holder === undefined ? order : [...new Set([guess.holder, ...order])];
      const found = await this.#fromDisks(range, peers, guess.dataParts, signal);
      const isInBucket = !(found instanceof Uint8Array) && found.some(isArchived);
      const outcome = isInBucket ? await this.#fromBucket(range, peers, wait, signal) : found;
      if (outcome instanceof Uint8Array) return outcome;
      const forbidden = outcome.find(({ code }) => code === 'FORBIDDEN');
      if (forbidden !== undefined && restriction !== undefined) {
        restriction.forget(chunk, ticket);
        throw forbidden;
      }
      // Every replica has answered, and none has the bytes: only a newer map could know better.
      const final = outcome.every(
        (error) => error.code === 'CORRUPT' || error.code === 'CHUNK_MISSING',
      );
      // A bucket may be away for long, and the reads that wait for it would keep those of other files waiting.
      const unfetched = outcome.find(({ code }) => code === 'BUCKET_FAILED');
      if (unfetched !== undefined) throw unfetched;
      const failure = unreadable(chunk, peers, outcome);
      if (final && refused) throw failure;
      refused = final;
      wait.check(failure);
      await this.#cluster.refresh();
      await wait.pause(failure);
    }
  }

  /** See {@link CopyOnThisHost.readNow}. */
  readNow(range: Range, memory: Uint8Array): Uint8Array | undefined {
    return this.#copies.readNow(range, memory);
  }

  /** From one replica that has the bytes, or else from several parts. With `dataParts`, it begins with those. */
  async #fromDisks(
    range: Range,
    peers: readonly PeerNumber[],
    dataParts: number | undefined,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array | readonly HoldfastError[]> {
    if (dataParts !== undefined) return this.#gather(range, peers, dataParts, signal);
    const raced = await this.#race(range, peers, signal);
    const coded = raced instanceof Uint8Array ? undefined : raced.find(isCoded);
    return coded ? this.#gather(range, peers, Number(coded.detail['data']), signal) : raced;
  }

  async #gather(
    range: Range,
    peers: readonly PeerNumber[],
    atOnce: number,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array | readonly HoldfastError[]> {
    const { map } = this.#cluster;
    const isAway = (peer: PeerNumber): number =>
      Number(isDead(map, peer) || this.#load.isSlow(peer));
    const inOrder = new Set([...this.#guesses.holdersOf(map, range.chunk), ...peers]);
    const beganMs = performance.now();
    const found = await gatherParts(range, {
      hosts: [...inOrder].sort((a, b) => isAway(a) - isAway(b)),
      ask: (peer, some) => this.#call(peer, 'chunk.part', some, signal),
      atOnce,
      hedgeMs: this.#hedgeMs(),
      onOvertaken: (peer) => this.#load.overtaken(peer, performance.now() - beganMs),
    });
    return found instanceof Uint8Array ? found : found.map(asFailure);
  }

  /** Through one replica at a time: a race would download the chunk several times. */
  async #fromBucket(
    range: Range,
    peers: readonly PeerNumber[],
    wait: BoundedWait,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array | readonly HoldfastError[]> {
    const failures: HoldfastError[] = [];
    for (const peer of peers) {
      const options = { ...(signal && { signal }), deadlineMs: wait.remainingMs(FETCH_MS_MAX) };
      try {
        const { body } = await this.#connectionTo(peer).call(
          'chunk.fetch',
          this.#withTicket(range),
          options,
        );
        return checkedLength(body, peer, range);
      } catch (error) {
        failures.push(asFailure(error));
        if (signal?.aborted) break;
      }
    }
    return failures;
  }

  #withTicket(range: Range): Range & { readonly ticket?: string } {
    const ticket = this.#cluster.restriction?.ticketFor(range.chunk);
    return ticket === undefined ? range : { ...range, ticket };
  }

  #connectionTo(peer: PeerNumber): ChunkConnection {
    const connection = this.#cluster.connections.to(peer, 'bulk');
    if (connection !== undefined) return connection;
    throw new HoldfastError('UNREACHABLE', `the address of peer ${peer} is not known`);
  }

  /**
   * Asks the peers one after the other, the next one also when the one before is slow; all failures,
   * or the bytes of whoever was first. The others are told that theirs are not wanted any more.
   */
  async #race(
    range: Range,
    peers: readonly PeerNumber[],
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array | readonly HoldfastError[]> {
    const over = new AbortController();
    const isOver = signal === undefined ? over.signal : AbortSignal.any([signal, over.signal]);
    try {
      return await new Promise((resolve) => this.#askInTurn(range, peers, isOver, resolve));
    } finally {
      over.abort(OVER);
    }
  }

  #askInTurn(
    range: Range,
    peers: readonly PeerNumber[],
    signal: AbortSignal,
    finish: (outcome: Uint8Array | readonly HoldfastError[]) => void,
  ): void {
    const failures: HoldfastError[] = [];
    let asked = 0;
    let timer: NodeJS.Timeout | undefined;
    /** Since when each peer is waited for, in the order in which they were asked. */
    const awaited = new Map<PeerNumber, number>();
    const askNext = (): void => {
      clearTimeout(timer);
      const peer = peers[asked];
      if (peer === undefined) return;
      asked++;
      awaited.set(peer, performance.now());
      const answered = (outcome: Uint8Array | readonly HoldfastError[]): void => {
        for (const [earlier, sinceMs] of awaited) {
          if (earlier === peer) break;
          this.#load.overtaken(earlier, performance.now() - sinceMs);
        }
        awaited.clear();
        finish(outcome);
      };
      this.#readFrom(peer, range, signal).then(answered, (error: unknown) => {
        failures.push(asFailure(error));
        if (failures.some(isCoded)) return answered(failures);
        awaited.delete(peer);
        // A replica that is silent is not waited for when the bucket has the chunk.
        const isOver = failures.length === peers.length || failures.some(isArchived);
        if (isOver || signal.aborted) finish(failures);
        else if (failures.length === asked) askNext();
      });
      if (asked < peers.length) timer = setTimeout(askNext, this.#hedgeMs());
    };
    signal.addEventListener('abort', () => clearTimeout(timer), { once: true });
    if (peers.length === 0) finish([new HoldfastError('NO_REPLICA')]);
    else askNext();
  }

  async #readFrom(
    peer: PeerNumber,
    { chunk, offset, length }: Range,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const connection = this.#connectionTo(peer);
    if (peer === this.#cluster.identity.number) {
      const bytes = await this.#copies.read(connection, { chunk, offset, length });
      if (bytes !== undefined) return bytes;
    }
    const range = { chunk, offset, length };
    return checkedLength((await this.#call(peer, 'chunk.read', range, signal)).bytes, peer, range);
  }

  /** Also learns from the answer how the next chunks probably lie. */
  async #call(
    peer: PeerNumber,
    method: 'chunk.read' | 'chunk.part',
    range: Range,
    signal: AbortSignal | undefined,
  ): Promise<ChunkShare> {
    const { chunk } = range;
    const start = performance.now();
    const options = { ...(signal && { signal }), deadlineMs: READ_MS_MAX };
    try {
      const { body, header: told } = await this.#load.during(peer, () =>
        this.#connectionTo(peer).call<Told>(method, this.#withTicket(range), options),
      );
      this.#usualMs += SMOOTHING * (performance.now() - start - this.#usualMs);
      this.#lastCopies = told.copies;
      if (told.part === undefined) this.#guesses.sawCopy(chunk);
      else this.#guesses.sawPart(this.#cluster.map, { chunk, peer }, told.part);
      return { part: told.part, bytes: body };
    } catch (error) {
      if (error instanceof HoldfastError && isCoded(error))
        this.#guesses.sawPart(
          this.#cluster.map,
          { chunk, peer },
          error.detail as unknown as ChunkPart,
        );
      throw error;
    }
  }

  #hedgeMs(): number {
    // When this host's own link is full, every read is slow, and a second one only makes that worse.
    const mostMs = Math.max(HEDGE_MS_MAX, 2 * this.#usualMs);
    return Math.min(mostMs, Math.max(HEDGE_MS_MIN, this.#usualMs * HEDGE_FACTOR));
  }
}

function isArchived({ code }: HoldfastError): boolean {
  return code === 'ARCHIVED';
}

function isCoded({ code }: HoldfastError): boolean {
  return code === 'ERASURE_CODED';
}

function checkedLength(body: Uint8Array, peer: PeerNumber, { chunk, length }: Range): Uint8Array {
  if (body.length === length) return body;
  throw new HoldfastError(
    'CORRUPT',
    `peer ${peer} answered ${body.length} of ${length} bytes of chunk ${chunk}`,
  );
}

function asFailure(error: unknown): HoldfastError {
  if (error instanceof HoldfastError) return error;
  return new HoldfastError('INTERNAL', error instanceof Error ? error.message : String(error), {
    cause: error,
  });
}

function unreadable(
  chunk: ChunkId,
  peers: readonly PeerNumber[],
  failures: readonly HoldfastError[],
): HoldfastError {
  const reasons = failures.map((failure) => failure.message).join('; ');
  const first = failures[0];
  const allDamaged = failures.every((failure) => failure.kind === 'damage');
  const code = allDamaged && first !== undefined ? first.code : 'NO_REPLICA';
  return new HoldfastError(
    code,
    `chunk ${chunk} cannot be read from peers ${peers.join(', ')}: ${reasons}`,
    { cause: first },
  );
}
