/** Reads a chunk from its nearest replica, and asks the next one when that is slow or has a bad copy. */
import type { MemoryFor } from '@holdfast/durable/checksummed-blocks';
import { type ChunkId, HoldfastError, type PeerNumber } from '@holdfast/protocol';
import { BoundedWait } from '@holdfast/waiting';
import type { ChunkCluster } from './cluster.ts';
import { CopyOnThisHost, type Range } from './copy-on-this-host.ts';
import { PeerLoad, readOrder } from './replicas.ts';

/** Milliseconds for one replica to answer a read. */
const READ_MS_MAX = 5_000;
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
   * when a restricted client lacks the ticket.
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
      const { map, identity } = this.#cluster;
      const peers = readOrder(map, chunk, identity.number, this.#load, this.#lastCopies);
      const outcome = await this.#race({ chunk, offset, length }, peers, signal);
      if (outcome instanceof Uint8Array) return outcome;
      const forbidden = outcome.find(({ code }) => code === 'FORBIDDEN');
      if (forbidden !== undefined && this.#cluster.restriction !== undefined) throw forbidden;
      // Every replica has answered, and none has the bytes: only a newer map could know better.
      const final = outcome.every(
        (error) => error.code === 'CORRUPT' || error.code === 'CHUNK_MISSING',
      );
      const failure = unreadable(chunk, peers, outcome);
      if (final && refused) throw failure;
      refused = final;
      wait.check(failure);
      await this.#cluster.refresh();
      await wait.pause(failure);
    }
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
        if (failures.length === peers.length || signal.aborted) finish(failures);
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
    const connection = this.#cluster.connections.to(peer, 'bulk');
    if (connection === undefined)
      throw new HoldfastError('UNREACHABLE', `the address of peer ${peer} is not known`);
    if (peer === this.#cluster.identity.number) {
      const bytes = await this.#copies.read(connection, { chunk, offset, length });
      if (bytes !== undefined) return bytes;
    }
    const start = performance.now();
    const ticket = this.#cluster.restriction?.ticketFor(chunk);
    const header = { chunk, offset, length, ...(ticket !== undefined && { ticket }) };
    const { body, header: told } = await this.#load.during(peer, () =>
      connection.call<{ copies: number }>('chunk.read', header, {
        signal,
        deadlineMs: READ_MS_MAX,
      }),
    );
    if (body.length !== length) {
      throw new HoldfastError(
        'CORRUPT',
        `peer ${peer} answered ${body.length} of ${length} bytes of chunk ${chunk}`,
      );
    }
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
