/** Copies single chunks between peers, throttled to leave bandwidth for clients. */
import {
  type ListedChunk,
  type PeerStore,
  partIn,
  stubIn,
  type Verified,
} from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ChunkPart,
  type ChunkStub,
  type ClusterMap,
  codeOf,
  isDead,
  LIMITS,
  type PeerNumber,
  partitionOf,
} from '@holdfast/protocol';
import { type BulkGate, pause, RateLimiter, Semaphore } from '@holdfast/runtime';
import type { PeerDigests } from './anti-entropy/peer-digests.ts';
import { isFor } from './holdings.ts';
import { REPAIR_LIMITS, type RepairLimits } from './limits.ts';
import type { RepairMetrics, RepairReason } from './metrics.ts';
import { bytesOfPart, partFor } from './parts/rebuilding.ts';
import type { PeerCall } from './peers.ts';

/** stored: it is where it should be; gone: nobody has it any more; failed: try again later. */
export type TransferOutcome = 'stored' | 'gone' | 'failed';

interface Copy {
  readonly bytes: Uint8Array;
  readonly copies: number;
}

/** What a peer has of a chunk: its bytes, or its stub. */
type Kept = Copy | ChunkStub;

interface OwnPart {
  readonly part: ChunkPart;
  readonly bytes: Uint8Array;
}

type NoCopy = 'absent' | 'damaged' | 'failed';

interface Range {
  readonly chunk: ChunkId;
  readonly offset: number;
  readonly length: number;
}

/** What {@link ChunkTransfer} works with. */
export interface TransferParts {
  readonly self: PeerNumber;
  readonly map: () => ClusterMap | undefined;
  readonly store: PeerStore;
  readonly call: PeerCall;
  readonly peers: PeerDigests;
  readonly metrics: RepairMetrics;
  readonly limits: RepairLimits;
  readonly signal: AbortSignal;
  readonly bulk: BulkGate;
}

/** Copies chunks between this peer's store and others, within repair's limits. */
export class ChunkTransfer {
  readonly #parts: TransferParts;
  readonly #budget: Semaphore;
  readonly #pace: RateLimiter;

  constructor(parts: TransferParts) {
    this.#parts = parts;
    const { chunksInFlight, bytesInFlight, bytesPerSecond } = parts.limits;
    this.#budget = new Semaphore(chunksInFlight, bytesInFlight);
    this.#pace = new RateLimiter(bytesPerSecond, { burstMs: 1_000 });
  }

  /**
   * Copies a chunk from the first holder that returns good bytes, or from the good blocks of all. An archived
   * chunk is not downloaded: its stub is copied, if no holder has the bytes. Of an erasure-coded chunk, this peer's part is rebuilt.
   * With `place`, this peer's in the row, it takes no copy of a chunk that has too few to reach it.
   * Throws the local store's ENOSPC and DISK_FAILED, since no other chunk would fare better.
   */
  fetch(
    { chunk, length }: Pick<ListedChunk, 'chunk' | 'length'>,
    holders: readonly PeerNumber[],
    reason: RepairReason,
    place = 0,
  ): Promise<TransferOutcome> {
    return this.#within(length, async () => {
      const { metrics } = this.#parts;
      const copy = await this.#find({ chunk, offset: 0, length }, holders, reason);
      if (copy === 'stored') return copy;
      if (typeof copy !== 'string' && 'copies' in copy && !isFor(place, copy.copies))
        return 'stored';
      const outcome = typeof copy === 'string' ? copy : await this.#keep(chunk, copy);
      if (outcome === 'failed') metrics.failedCopies.inc();
      if (outcome !== 'stored') return outcome;
      metrics.copiedChunks.inc({ reason });
      metrics.copiedBytes.inc({ reason }, length);
      return 'stored';
    });
  }

  async #find(
    whole: Range,
    holders: readonly PeerNumber[],
    reason: RepairReason,
  ): Promise<Kept | OwnPart | TransferOutcome> {
    const { store } = this.#parts;
    const damaged: PeerNumber[] = [];
    const parts = new Map<PeerNumber, ChunkPart>();
    let absent = 0;
    let stub: ChunkStub | undefined;
    for (const holder of holders) {
      if (store.isFreed(whole.chunk)) return 'gone';
      // It may have come from its writer meanwhile.
      if (reason === 'missing' && store.length(whole.chunk) !== undefined) return 'stored';
      const copy = await this.#read(holder, whole);
      if (hasBytes(copy)) return copy;
      if (typeof copy !== 'string' && 'index' in copy) parts.set(holder, copy);
      else if (typeof copy !== 'string') stub = copy;
      if (copy === 'absent') absent += 1;
      if (copy === 'damaged') damaged.push(holder);
    }
    // The index still knows a stub whose record is damaged.
    if (reason === 'damaged')
      stub ??= await store.read(whole.chunk, 0, 0).then(() => undefined, stubIn);
    if (stub !== undefined) return stub;
    if (parts.size > 0) return this.#rebuild(whole, parts);
    if (reason === 'damaged' || damaged.length > 1) return this.#pieceTogether(whole, damaged);
    return absent === holders.length && absent > 0 && reason === 'missing' ? 'gone' : 'failed';
  }

  /** A damaged part becomes the same part again. */
  async #rebuild(
    { chunk, length }: Range,
    told: ReadonlyMap<PeerNumber, ChunkPart>,
  ): Promise<OwnPart | TransferOutcome> {
    const { self, map, store, call, signal } = this.#parts;
    const row = map()?.partitions[partitionOf(chunk)]?.replicas ?? [];
    const own = await store.read(chunk, 0, 0).then(() => undefined, partIn);
    const part = own ?? partFor(self, row, told);
    // A damaged copy beyond the parts is dropped by the chunk's first replica.
    if (part === undefined) return store.length(chunk) === undefined ? 'stored' : 'failed';
    // Its sound blocks may be needed where another part is damaged too.
    const holders = own === undefined ? told : new Map([...told, [self, own]]);
    const bytes = await bytesOfPart({ chunk, length, call, signal }, part, holders);
    return bytes === undefined ? 'failed' : { part, bytes };
  }

  /**
   * Assembles a chunk from good blocks, since copies rarely rot in the same one. The local copy
   * counts too: perhaps only its record's header is bad.
   */
  async #pieceTogether(whole: Range, holders: readonly PeerNumber[]): Promise<Copy | 'failed'> {
    const { chunk } = whole;
    const blocks: Copy[] = [];
    for (let offset = 0; offset < whole.length; offset += LIMITS.checksumBlockBytes) {
      const length = Math.min(LIMITS.checksumBlockBytes, whole.length - offset);
      let block: Kept | ChunkPart | NoCopy = await this.#parts.store
        .read(chunk, offset, length)
        .then(({ bytes, copies }) => ({ bytes, copies }))
        .catch(() => 'failed' as const);
      for (const holder of holders)
        if (!hasBytes(block)) block = await this.#read(holder, { chunk, offset, length });
      if (!hasBytes(block)) return 'failed';
      blocks.push(block);
    }
    return {
      bytes: Buffer.concat(blocks.map(({ bytes }) => bytes)),
      copies: blocks[0]?.copies ?? 0,
    };
  }

  /** Sends a local chunk to another peer. */
  push(listed: ListedChunk, to: PeerNumber, epoch: number): Promise<TransferOutcome> {
    const { chunk, length, copies, isPart } = listed;
    if (isPart) return this.#haveRebuilt(listed, to);
    return this.#within(length, async () => {
      const { store, call, metrics, signal } = this.#parts;
      try {
        const kept = await store.read(chunk, 0, length).catch(stubOrThrow);
        const options = { signal, deadlineMs: REPAIR_LIMITS.chunkMsMax };
        const header = { chunk, epoch, copies };
        await (hasBytes(kept)
          ? call(to, 'chunk.write', header, { ...options, body: kept.bytes })
          : call(to, 'chunk.write', { ...header, stub: kept }, options));
        metrics.copiedChunks.inc({ reason: 'stray' });
        metrics.copiedBytes.inc({ reason: 'stray' }, length);
        return 'stored';
      } catch (error) {
        const code = codeOf(error);
        if (code === 'CHUNK_FREED' || code === 'CHUNK_MISSING') return 'gone';
        this.#noteFailure(to, error);
        metrics.failedCopies.inc();
        return 'failed';
      }
    });
  }

  /** The other peer finds out which part it is to have. Peers that the map no longer names may have those that it needs. */
  async #haveRebuilt({ chunk, length }: ListedChunk, to: PeerNumber): Promise<TransferOutcome> {
    const { call, map, self, signal } = this.#parts;
    const running = (map()?.peers ?? []).flatMap(({ number }) =>
      isDead(map(), number) ? [] : number,
    );
    const row = map()?.partitions[partitionOf(chunk)]?.replicas ?? [];
    const all = [...new Set([...row, self, ...running])].filter((peer) => peer !== to);
    const chunks = [{ chunk, length, holders: all.slice(0, REPAIR_LIMITS.holdersMax) }];
    try {
      await call(to, 'chunk.repair', { chunks }, { signal, deadlineMs: REPAIR_LIMITS.chunkMsMax });
      return 'stored';
    } catch (error) {
      this.#noteFailure(to, error);
      return 'failed';
    }
  }

  /**
   * Has a peer read and verify its copy of a chunk. Returns the number of copies that the peer
   * wants for it, or undefined if its copy is missing or bad, or the call fails.
   */
  async verified(
    { chunk, length }: Pick<ListedChunk, 'chunk' | 'length'>,
    by: PeerNumber,
  ): Promise<number | undefined> {
    let copies: number | undefined;
    await this.#within(length, async () => {
      const { call, signal } = this.#parts;
      const options = { signal, deadlineMs: REPAIR_LIMITS.chunkMsMax };
      try {
        copies = (await call<Verified>(by, 'chunk.verify', { chunk }, options)).header.copies;
        return 'stored';
      } catch (error) {
        this.#noteFailure(by, error);
        return 'failed';
      }
    });
    return copies;
  }

  #within(length: number, action: () => Promise<TransferOutcome>): Promise<TransferOutcome> {
    const { signal, bulk } = this.#parts;
    const paced = async (): Promise<TransferOutcome> => {
      const delayMs = this.#pace.reserve(length, performance.now());
      if (delayMs > 0) await pause(delayMs, signal);
      return bulk.run(async () => (signal.aborted ? 'failed' : action()));
    };
    return this.#budget.run(paced, { bytes: length });
  }

  async #read(holder: PeerNumber, range: Range): Promise<Kept | ChunkPart | NoCopy> {
    const { call, signal, peers } = this.#parts;
    if (!peers.isReachable(holder)) return 'failed';
    try {
      const options = { signal, deadlineMs: REPAIR_LIMITS.chunkMsMax };
      const { header, body } = await call<{ copies: number }>(holder, 'chunk.read', range, options);
      return body.length === range.length ? { bytes: body, copies: header.copies } : 'failed';
    } catch (error) {
      if (codeOf(error) === 'CHUNK_MISSING') return 'absent';
      if (codeOf(error) === 'CORRUPT') return 'damaged';
      this.#noteFailure(holder, error);
      return stubIn(error) ?? partIn(error) ?? 'failed';
    }
  }

  #noteFailure(peer: PeerNumber, error: unknown): void {
    const code = codeOf(error);
    if (code === 'UNREACHABLE' || code === 'DEADLINE') this.#parts.peers.failed(peer, error);
  }

  /** Waits while the store is overloaded: clients come first. */
  async #keep(chunk: ChunkId, kept: Kept | OwnPart): Promise<TransferOutcome> {
    const { store, signal } = this.#parts;
    for (;;) {
      try {
        if ('part' in kept) await store.writePart(chunk, kept.part, kept.bytes);
        else if (hasBytes(kept)) await store.write(chunk, kept.bytes, kept.copies);
        else await store.writeStub(chunk, kept);
        return 'stored';
      } catch (error) {
        const code = codeOf(error);
        // Deleted while it was on its way.
        if (code === 'CHUNK_FREED') return 'gone';
        if (code === 'CORRUPT' || signal.aborted) return 'failed';
        if (code !== 'OVERLOADED') throw error;
        await pause(REPAIR_LIMITS.overloadedMs, signal);
      }
    }
  }
}

function hasBytes(found: Kept | ChunkPart | NoCopy): found is Copy {
  return typeof found !== 'string' && 'bytes' in found;
}

function stubOrThrow(error: unknown): ChunkStub {
  const stub = stubIn(error);
  if (stub === undefined) throw error;
  return stub;
}
