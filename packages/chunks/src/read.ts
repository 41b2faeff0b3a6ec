/** Reads a chunk from its nearest replica, and asks the next one when that is slow or has a bad copy. */
import type { MemoryFor } from '@holdfast/durable/checksummed-blocks';
import { type ChunkId, HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { BoundedWait } from '@holdfast/runtime';
import type { ChunkCluster, ChunkConnection } from './cluster.ts';
import { CopyOnThisHost, type Range } from './copy-on-this-host.ts';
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

/** Reads chunks from whichever replica answers first, the nearest being asked first. */
export class ChunkReader {
  readonly #cluster: ChunkCluster;
  readonly #load = new PeerLoad();
  readonly #copies: CopyOnThisHost;
  #usualMs = 20;
  /** Copies of the last chunk that a peer sent: the next one is probably of the same volume. */
  #lastCopies = 0;

  constructor(cluster: ChunkCluster, memoryFor?: MemoryFor) {
    this.#cluster = cluster;
    this.#copies = new CopyOnThisHost(undefined, memoryFor);
  }

  /**
   * Bytes [offset, offset + length) of a chunk, verified against their checksums. Throws CORRUPT or
   * CHUNK_MISSING when every replica says so, NO_REPLICA when the bounded wait is over, EINTR, and FORBIDDEN
   * when a restricted client lacks the ticket, BUCKET_FAILED for an archived chunk that no replica can fetch.
   */
  async read(
    chunk: ChunkId,
    offset: number,
    length: number,
    signal?: AbortSignal,
  ): Promise<Uint8Array> {
    await this.#cluster.ready(signal);
    const wait = new BoundedWait(this.#cluster.operationWaitMs, signal);
    let refused = false;
    for (;;) {
      const { map, identity, restriction } = this.#cluster;
      const ticket = restriction?.ticketFor(chunk);
      const peers = readOrder(map, chunk, identity.number, this.#load, this.#lastCopies);
      const range = { chunk, offset, length };
      const outcome = await this.#readOnce(range, peers, wait, signal);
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

  /** From a replica's disk, or else from the bucket, through one replica at a time: a race would download the chunk several times. */
  async #readOnce(
    range: Range,
    peers: readonly PeerNumber[],
    wait: BoundedWait,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array | readonly HoldfastError[]> {
    const raced = await this.#race(range, peers, signal);
    if (raced instanceof Uint8Array || !raced.some(isArchived)) return raced;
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
      const answered = (bytes: Uint8Array): void => {
        for (const [earlier, sinceMs] of awaited) {
          if (earlier === peer) break;
          this.#load.overtaken(earlier, performance.now() - sinceMs);
        }
        awaited.clear();
        finish(bytes);
      };
      this.#readFrom(peer, range, signal).then(answered, (error: unknown) => {
        awaited.delete(peer);
        failures.push(asFailure(error));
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
    const start = performance.now();
    const header = this.#withTicket({ chunk, offset, length });
    const { body, header: told } = await this.#load.during(peer, () =>
      connection.call<{ copies: number }>('chunk.read', header, {
        signal,
        deadlineMs: READ_MS_MAX,
      }),
    );
    checkedLength(body, peer, header);
    this.#usualMs += SMOOTHING * (performance.now() - start - this.#usualMs);
    this.#lastCopies = told.copies;
    return body;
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
