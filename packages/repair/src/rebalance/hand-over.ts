/** Gives chunks to the peers that should have them now, and then deletes them here. */
import type { ListedChunk, PeerStore } from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ClusterMap,
  type PartitionId,
  type PeerNumber,
  partitionOf,
  placementOf,
} from '@holdfast/protocol';
import { forEachOf, type Log } from '@holdfast/runtime';
import { type ChunkPage, listing, missingFrom } from '../anti-entropy/listings.ts';
import type { PeerDigests } from '../anti-entropy/peer-digests.ts';
import { type Holdings, isFor, isKept, isNamed } from '../holdings.ts';
import { REPAIR_LIMITS } from '../limits.ts';
import type { RepairMetrics } from '../metrics.ts';
import { coveredChunks } from '../parts/coverage.ts';
import type { PeerCall } from '../peers.ts';
import type { ChunkTransfer } from '../transfer.ts';

/** One page of the local listing, and the id after which it began. */
interface Own {
  readonly after: ChunkId | '';
  readonly chunks: readonly ListedChunk[];
}

/** A partition's backoff in rounds, and the round in which it is next checked. */
interface Turn {
  readonly rest: number;
  readonly round: number;
}

const AT_ONCE: Turn = { rest: 0, round: 0 };

/** What {@link HandOver} works with. */
export interface HandOverParts {
  readonly self: PeerNumber;
  /** The newest map, which may say that a partition is ours again. */
  readonly map: () => ClusterMap | undefined;
  readonly store: PeerStore;
  readonly call: PeerCall;
  readonly peers: PeerDigests;
  readonly transfer: ChunkTransfer;
  readonly metrics: RepairMetrics;
  readonly log: Log;
  readonly signal: AbortSignal;
}

/**
 * Drops the chunks that belong on other peers: whole partitions for which the map no longer lists
 * this peer, and, after a move, chunks with too few copies to reach this peer's new place. A chunk
 * is dropped only when every replica that should have it lists it. A replica that lacks it (because
 * a client wrote it with an old map, or while this peer was away) is sent it first.
 */
export class HandOver {
  readonly #parts: HandOverParts;
  /** Partitions of ours that have moved, or have too many copies here, and may still have spare copies. */
  readonly #moved = new Map<PartitionId, Turn>();
  #round = 0;
  /**
   * Partitions kept because they may return, with their {@link #stamp} when the hand-over ended.
   */
  readonly #handed = new Map<PartitionId, string>();

  constructor(parts: HandOverParts) {
    this.#parts = parts;
  }

  /** Partitions that may have chunks here which only others are to hold. To be called once a round. */
  strays({ map, held }: Holdings): PartitionId[] {
    const { store, self } = this.#parts;
    this.#round += 1;
    for (const { partition, move } of held.values())
      if (move !== undefined) this.#moved.set(partition, AT_ONCE);
    return [...store.digests.nonEmpty()].filter(
      (partition) =>
        (!isNamed(map, partition, self) &&
          this.#handed.get(partition) !== this.#stamp(partition, map)) ||
        ((this.#moved.get(partition)?.round ?? Infinity) <= this.#round &&
          held.get(partition)?.move === undefined),
    );
  }

  /** Marks partitions as having surplus copies here. */
  expect(partitions: Iterable<PartitionId>): void {
    for (const partition of partitions) this.#moved.set(partition, AT_ONCE);
  }

  /**
   * Drops one partition's stray chunks, as far as its replicas are reachable. Throws the local
   * store's errors.
   */
  async run(partition: PartitionId, map: ClusterMap, isOver: () => boolean): Promise<void> {
    const { store, peers, log, self } = this.#parts;
    const replicas = map.partitions[partition]?.replicas ?? [];
    const canCompare = replicas.every(
      (replica) =>
        replica === self || (peers.hasAnswered(replica) && peers.epochOf(replica) >= map.epoch),
    );
    if (replicas.length === 0 || !canCompare) return;
    // Saves a listing for nearly each new chunk of a young cluster, all of whose partitions have moved.
    if (
      store.digests.byCopies(partition).every(([copies]) => isKept(map, partition, self, copies))
    ) {
      this.#moved.delete(partition);
      return;
    }
    const stamp = this.#stamp(partition, map);
    const isForReturn = !isNamed(map, partition, self) && mayReturn(map, partition, self);
    let isHanded = true;
    let found = 0;
    let dropped = 0;
    let after: ChunkId | '' = '';
    for (let end = false; !end && !isOver();) {
      const page: ChunkPage = await store.list(partition, after, REPAIR_LIMITS.pageCount);
      const chunks = page.chunks.filter(({ copies }) => !isKept(map, partition, self, copies));
      found += chunks.length;
      if (chunks.length > 0) {
        const given = await this.#give(partition, map, { after, chunks }, isOver);
        isHanded &&= given.length === chunks.length;
        if (given.length > 0) dropped += await this.#drop(partition, map, given, isOver);
      }
      after = page.chunks.at(-1)?.chunk ?? '';
      end = page.end || after === '';
    }
    // Check again later while a spare copy is left, since nothing else would trigger that.
    if (!isOver() && isHanded) {
      if (isForReturn || dropped === found) this.#moved.delete(partition);
      else this.#backOff(partition);
    }
    if (!isOver() && isHanded && isForReturn) this.#handed.set(partition, stamp);
    if (dropped > 0) log.debug({ event: 'repair.dropped', partition, chunks: dropped });
  }

  /**
   * Backs off, because each attempt makes the replicas read whole chunks. They may also disagree
   * for a day, since an orphan chunk never gets the new number of copies.
   */
  #backOff(partition: PartitionId): void {
    const last = this.#moved.get(partition)?.rest;
    if (last === undefined) return;
    const rest = Math.min(Math.max(1, 2 * last), REPAIR_LIMITS.spareRoundsMax);
    this.#moved.set(partition, { rest, round: this.#round + rest });
  }

  /** Changes with the map, and with the chunks here. */
  #stamp(partition: PartitionId, { epoch }: ClusterMap): string {
    return JSON.stringify([epoch, this.#parts.store.digests.of(partition)]);
  }

  /** Sends the replicas what they lack. Returns the chunks that all of them now have. */
  async #give(
    partition: PartitionId,
    map: ClusterMap,
    own: Own,
    isOver: () => boolean,
  ): Promise<ListedChunk[]> {
    const kept = new Set<ChunkId>();
    for (const [place, replica] of (map.partitions[partition]?.replicas ?? []).entries()) {
      const lacking = await this.#lackedBy(replica, partition, { ...own, place });
      if (lacking === undefined) return [];
      await forEachOf(
        lacking,
        lacking.length,
        async (listed) => {
          kept.add(listed.chunk);
          const outcome = await this.#parts.transfer.push(listed, replica, map.epoch);
          if (outcome !== 'failed') kept.delete(listed.chunk);
        },
        isOver,
      );
      if (isOver()) return [];
    }
    return own.chunks.filter(({ chunk }) => !kept.has(chunk));
  }

  async #drop(
    partition: PartitionId,
    map: ClusterMap,
    given: readonly ListedChunk[],
    isOver: () => boolean,
  ): Promise<number> {
    const { store, self, metrics } = this.#parts;
    const present = this.#parts.map() ?? map;
    const strays = given.filter(({ copies }) => !isKept(present, partition, self, copies));
    const staysHere = isNamed(present, partition, self);
    if (!staysHere && mayReturn(present, partition, self)) return 0;
    const unneeded = await this.#unneeded(strays, present);
    const drop = staysHere
      ? await this.#verified(unneeded, present, isOver)
      : await this.#spare(unneeded, present, isOver);
    // Verifying took time, and the partition may be ours again.
    if (placementText(this.#parts.map() ?? map, partition) !== placementText(present, partition))
      return 0;
    // A conversion may have put a part in the place of a copy.
    await store.release(drop, (copies) => !isKept(present, partition, self, copies));
    metrics.droppedChunks.inc(drop.length);
    return drop.length;
  }

  /** Without the chunks whose parts cannot do without this peer. */
  async #unneeded(chunks: readonly ListedChunk[], map: ClusterMap): Promise<ListedChunk[]> {
    const { self, call, signal } = this.#parts;
    const ids = chunks.map(({ chunk }) => chunk);
    const covered = new Set(
      await coveredChunks(ids, map, { call, signal, leaving: [self], verifiesFor: self }),
    );
    return chunks.filter(({ chunk }) => covered.has(chunk));
  }

  /**
   * For a partition that leaves: the chunks that may be dropped. If only one copy will remain, it
   * is verified first, and replaced if it is bad.
   */
  async #spare(
    chunks: readonly ListedChunk[],
    map: ClusterMap,
    isOver: () => boolean,
  ): Promise<ChunkId[]> {
    const { transfer } = this.#parts;
    const leavesOne = ({ chunk, copies }: ListedChunk): boolean =>
      copies === 1 || placementOf(map, partitionOf(chunk)).replicas.length === 1;
    const spare = chunks.filter((listed) => !leavesOne(listed)).map(({ chunk }) => chunk);
    await forEachOf(
      chunks.filter(leavesOne),
      REPAIR_LIMITS.partitionsInFlight,
      async (listed) => {
        const [holder] = placementOf(map, partitionOf(listed.chunk)).replicas;
        if (holder === undefined) return;
        const isSound = (await transfer.verified(listed, holder)) !== undefined;
        if (isSound || (await transfer.push(listed, holder, map.epoch)) !== 'failed')
          spare.push(listed.chunk);
      },
      isOver,
    );
    return spare;
  }

  /**
   * For a partition that stays: the chunks that may be dropped, because every remaining copy was
   * verified and no replica still wants ours.
   */
  async #verified(
    chunks: readonly ListedChunk[],
    map: ClusterMap,
    isOver: () => boolean,
  ): Promise<ChunkId[]> {
    const { self, transfer } = this.#parts;
    const verified: ChunkId[] = [];
    await forEachOf(
      chunks,
      REPAIR_LIMITS.partitionsInFlight,
      async (listed) => {
        const { replicas } = placementOf(map, partitionOf(listed.chunk));
        const place = replicas.indexOf(self);
        for (const peer of replicas.slice(0, listed.copies)) {
          const copies = await transfer.verified(listed, peer);
          // A peer that has not learned the new number would cause it to be copied here again.
          if (copies === undefined || isFor(place, copies)) return;
        }
        verified.push(listed.chunk);
      },
      isOver,
    );
    return verified;
  }

  /** The chunks of a local page that a replica does not list; undefined if it cannot be asked. */
  async #lackedBy(
    replica: PeerNumber,
    partition: PartitionId,
    { after, chunks, place }: Own & { readonly place: number },
  ): Promise<ListedChunk[] | undefined> {
    const { call, peers } = this.#parts;
    const options = { signal: this.#parts.signal, deadlineMs: REPAIR_LIMITS.answerMsMax };
    const theirs = listing(async (from) => {
      const header = { partition, after: from, count: REPAIR_LIMITS.pageCount };
      return (await call<ChunkPage>(replica, 'chunk.list', header, options)).header;
    }, after);
    const its = chunks.filter(({ copies }) => isFor(place, copies));
    const ours = listing(async () => ({ chunks: its, end: true }));
    try {
      const lacking: ListedChunk[] = [];
      for await (const listed of missingFrom(theirs, ours)) lacking.push(listed);
      return lacking;
    } catch (error) {
      peers.failed(replica, error);
      return undefined;
    }
  }
}

/**
 * Whether a partition is elsewhere only because of a failure: this peer is not up again yet, or a replica is being emptied
 * itself. When all disks fail, the map leaves everything on one of them, which may be the one that is really broken.
 */
function mayReturn(map: ClusterMap, partition: PartitionId, self: PeerNumber): boolean {
  const { replicas } = placementOf(map, partition);
  return map.peers.some(({ number, state, isDrained }) =>
    number === self
      ? state !== 'up' && isDrained !== true
      : state === 'draining' && replicas.includes(number),
  );
}

function placementText(map: ClusterMap, partition: PartitionId): string {
  return JSON.stringify(map.partitions[partition]);
}
