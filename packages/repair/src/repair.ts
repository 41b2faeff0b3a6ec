/** Keeps this peer's chunks as the map requires: complete, undamaged, and without stray copies. */

import type { PeerStore } from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ClusterMap,
  codeOf,
  type PartitionId,
  type PeerNumber,
  type PeerRecord,
  partitionOf,
} from '@holdfast/protocol';
import {
  BulkGate,
  forEachOf,
  type Log,
  type OnFailure,
  pause,
  type Rounds,
  type Workers,
} from '@holdfast/runtime';
import type { Registry } from 'prom-client';
import { CatchUp } from './anti-entropy/catch-up.ts';
import { type Difference, lasting, ReplicaComparison } from './anti-entropy/comparison.ts';
import { listing } from './anti-entropy/listings.ts';
import { PeerDigests } from './anti-entropy/peer-digests.ts';
import { DamageNotes } from './damage-notes.ts';
import type { Review } from './gc/freed-chunk-review.ts';
import {
  type Holdings,
  holdingsOf,
  isNamed,
  lostHolders,
  mostEndangeredFirst,
} from './holdings.ts';
import { REPAIR_DEFAULTS, REPAIR_LIMITS, type RepairLimits } from './limits.ts';
import { RepairMetrics, type RepairStatus } from './metrics.ts';
import { coveredChunks } from './parts/coverage.ts';
import type { PeerCall } from './peers.ts';
import { HandOver } from './rebalance/hand-over.ts';
import { type Settled, Settlement } from './rebalance/settlement.ts';
import { SlicedWork } from './sliced-work.ts';
import { ChunkTransfer } from './transfer.ts';

/** What {@link Repair} works with. */
export interface RepairOptions {
  readonly self: PeerNumber;
  readonly store: PeerStore;
  /** The store's directory. */
  readonly directory: string;
  /** The newest map; undefined before there is one. */
  readonly map: () => ClusterMap | undefined;
  readonly call: PeerCall;
  /** Makes copies give way to synced writes. */
  readonly bulk?: BulkGate;
  /** Reports to the registry that this peer holds these partitions fully ('partitions-synced'). */
  readonly report: (settled: Settled) => Promise<unknown>;
  readonly review: Review;
  readonly registry: Registry;
  readonly log: Log;
  readonly workers: Workers;
  readonly limits?: Partial<RepairLimits>;
}

/** Rounds of comparing and copying, until closed. */
export class Repair {
  readonly #options: RepairOptions;
  readonly #limits: RepairLimits;
  readonly #stop = new AbortController();
  readonly #peers: PeerDigests;
  readonly #settlement = new Settlement();
  readonly #comparison: ReplicaComparison;
  readonly #transfer: ChunkTransfer;
  readonly #catchUp: CatchUp;
  readonly #handOver: HandOver;
  readonly #replacing: SlicedWork<ChunkId>;
  readonly #copying: SlicedWork<PartitionId>;
  readonly #dropping: SlicedWork<PartitionId>;
  /** Differences that a second comparison confirmed, as `partition/peer`. */
  #confirmed = new Set<string>();
  /** Among the partitions that differ: those whose most endangered chunks have been fetched, or tried. */
  #hadFirstPass = new Set<PartitionId>();
  #holdings: Holdings | undefined;
  readonly #rounds: Rounds;
  #notes: DamageNotes | undefined;
  #reporting: Promise<void> | undefined;
  /** Whether a round could not report, since the last report was still on its way. */
  #isReportWaiting = false;
  /** Why the last report has failed. The next round passes it on. */
  #reportFailure: unknown;
  #isFull = false;

  constructor(options: RepairOptions) {
    this.#options = options;
    this.#limits = { ...REPAIR_DEFAULTS, ...options.limits };
    const { store, call, log, self, map, review, bulk = new BulkGate() } = options;
    const limits = this.#limits;
    this.#rounds = options.workers.add(
      'repair',
      limits.intervalMs,
      this.#pacedRound.bind(this),
      'all-shards',
    );
    const { signal } = this.#stop;
    const metrics = new RepairMetrics(options.registry, () => this.status());
    const peers = new PeerDigests(call);
    const common = { self, map, store, call, peers, metrics, signal };
    const transfer = new ChunkTransfer({ ...common, limits, bulk });
    const comparison = new ReplicaComparison(store.digests, this.#settlement);
    this.#replacing = new SlicedWork(limits.sliceMs, limits.chunksInFlight, signal);
    this.#copying = new SlicedWork(limits.sliceMs, REPAIR_LIMITS.partitionsInFlight, signal);
    this.#dropping = new SlicedWork(limits.sliceMs, REPAIR_LIMITS.partitionsInFlight, signal);
    this.#peers = peers;
    this.#transfer = transfer;
    this.#comparison = comparison;
    this.#catchUp = new CatchUp({
      store,
      call,
      peers,
      comparison,
      transfer,
      review,
      log,
      signal,
    });
    this.#handOver = new HandOver({ ...common, transfer, log });
  }

  /** Begins the rounds. */
  start(): void {
    this.#rounds.start();
  }

  /** Call when there is a newer map. */
  mapChanged(map: ClusterMap): void {
    const before = new Map(this.#holdings?.map.peers.map(({ number, state }) => [number, state]));
    for (const { number, state } of map.peers) {
      if (state === 'up' && before.get(number) !== 'up') this.#peers.retry(number);
    }
    this.wake();
  }

  /** Copies chunks within repair's limits. */
  get transfer(): Pick<ChunkTransfer, 'fetch'> {
    return this.#transfer;
  }

  /** Schedules the dropping of surplus local copies, once the remaining ones are verified. */
  handOver(partitions: Iterable<PartitionId>): void {
    this.#handOver.expect(partitions);
    this.wake();
  }

  /** Starts the next round soon, for instance because a chunk was found damaged. */
  wake(): void {
    this.#rounds.wake();
  }

  /** What is still to be repaired, as far as it is known. */
  status(): RepairStatus {
    const behind = new Set(this.#catchUp.behind);
    for (const holding of this.#holdings?.held.values() ?? []) {
      if (this.#settlement.isOpen(holding)) behind.add(holding.partition);
    }
    return {
      behindPartitions: behind.size,
      missingChunks: this.#catchUp.missingChunks + this.#options.store.damaged.size,
      ...(this.#isFull && { isFull: true }),
    };
  }

  /** Stops after the work in progress. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#rounds.stop();
    await this.#reporting;
  }

  /** However often it is woken, a gap stays between two rounds. */
  async #pacedRound(signal: AbortSignal, failed: OnFailure): Promise<number> {
    if (this.#notes === undefined) {
      this.#notes = new DamageNotes(this.#options.store, this.#options.directory);
      await this.#notes.check(signal);
    }
    if (this.#reportFailure !== undefined) failed(this.#reportFailure);
    this.#reportFailure = undefined;
    const restMs = await this.#round().catch((error: unknown) => {
      failed(error);
      return signal.aborted ? 0 : this.#restAfterFailure(error);
    });
    await this.#notes.update();
    const gapMs = Math.min(restMs, REPAIR_LIMITS.gapMs);
    await pause(gapMs, signal);
    return restMs - gapMs;
  }

  #restAfterFailure(error: unknown): number {
    const code = codeOf(error);
    // A full or broken disk needs an operator. Repair resumes when there is free space again.
    const isDisk = code === 'ENOSPC' || code === 'DISK_FAILED';
    this.#options.log[isDisk ? 'warn' : 'error']({ event: 'repair.failed', error });
    return isDisk ? REPAIR_LIMITS.fullMs : this.#limits.intervalMs;
  }

  async #round(): Promise<number> {
    const map = this.#options.map();
    if (map === undefined) return this.#limits.intervalMs;
    const holdings = this.#holdingsOf(map);
    const strays = this.#handOver.strays(holdings);
    const peers = new Set(holdings.shared.keys());
    for (const partition of strays) {
      for (const replica of map.partitions[partition]?.replicas ?? []) peers.add(replica);
    }
    await this.#peers.ask(peers, this.#stop.signal);
    const differences = await this.#differences(holdings, peers);
    const failures: unknown[] = [];
    const fail = (error: unknown): undefined => void failures.push(error);
    const hasMoreDamaged = await this.#replaceDamaged(holdings).catch(fail);
    const hasMoreMissing = await this.#copyMissing(holdings, differences).catch(fail);
    this.#reportSettled(holdings);
    // Run this even after a failure: dropping strays is how a full store gains free space.
    const hasMoreStrays = await this.#dropStrays(strays, map).catch(fail);
    this.#isFull = failures.some((error) => codeOf(error) === 'ENOSPC');
    if (failures.length > 0) throw failures[0];
    return hasMoreDamaged || hasMoreMissing || hasMoreStrays ? 0 : this.#restAfter(map, peers);
  }

  #restAfter(map: ClusterMap, peers: ReadonlySet<PeerNumber>): number {
    const { intervalMs } = this.#limits;
    const isLate = ({ number, state }: PeerRecord): boolean =>
      peers.has(number) &&
      state === 'up' &&
      (!this.#peers.hasAnswered(number) || this.#peers.epochOf(number) < map.epoch);
    return map.peers.some(isLate) ? Math.min(intervalMs, REPAIR_LIMITS.soonMs) : intervalMs;
  }

  #holdingsOf(map: ClusterMap): Holdings {
    if (this.#holdings?.map !== map) {
      this.#holdings = holdingsOf(map, this.#options.self);
      this.#peers.keep(new Set(map.peers.map(({ number }) => number)));
    }
    return this.#holdings;
  }

  /**
   * Finds differences. New ones are confirmed after a pause, since writes in flight resolve them.
   */
  async #differences(
    holdings: Holdings,
    peers: ReadonlySet<PeerNumber>,
  ): Promise<ReadonlyMap<PartitionId, Difference>> {
    let found = this.#comparison.differences(holdings, this.#peers);
    const fresh = keysOf(found.values()).filter((key) => !this.#confirmed.has(key));
    if (fresh.length > 0) {
      const answered = new Set([...peers].filter((peer) => this.#peers.hasAnswered(peer)));
      await pause(this.#limits.confirmMs, this.#stop.signal);
      await this.#peers.ask(peers, this.#stop.signal);
      found = lasting({ found, answered }, this.#comparison.differences(holdings, this.#peers));
    }
    this.#confirmed = new Set(keysOf(found.values()));
    this.#catchUp.expect(found, holdings);
    return found;
  }

  async #copyMissing(
    holdings: Holdings,
    differences: ReadonlyMap<PartitionId, Difference>,
  ): Promise<boolean> {
    const partitions = mostEndangeredFirst(holdings, differences.keys());
    const copy = (some: readonly PartitionId[], isFirstPass: boolean): Promise<boolean> =>
      this.#copying.run(some, async (partition, isOver) => {
        const present = this.#options.map();
        // Skip a partition that has moved away since.
        if (present === undefined || !isNamed(present, partition, this.#options.self)) return;
        const difference = differences.get(partition)!;
        if (!isFirstPass || lostHolders(holdings, partition) > 1)
          await this.#catchUp.run(difference, holdings, isOver);
        else await this.#catchUp.runForParts(difference, isOver);
        if (isFirstPass && !isOver()) this.#hadFirstPass.add(partition);
      });
    // One loss leaves a chunk with one parity part as close to being lost as two leave three copies.
    this.#hadFirstPass = this.#hadFirstPass.intersection(differences);
    const urgent = partitions.filter((partition) => !this.#hadFirstPass.has(partition));
    if (holdings.map.parityMin === 1 && (await copy(urgent, true))) return true;
    return copy(partitions, false);
  }

  #dropStrays(strays: readonly PartitionId[], map: ClusterMap): Promise<boolean> {
    return this.#dropping.run(strays, (partition, isOver) =>
      this.#handOver.run(partition, map, isOver),
    );
  }

  /** Rewrites damaged chunks from good copies. */
  #replaceDamaged({ held }: Holdings): Promise<boolean> {
    const { store, log } = this.#options;
    return this.#replacing.run([...store.damaged], async (chunk) => {
      const length = store.length(chunk);
      const holding = held.get(partitionOf(chunk));
      // Deleted since, or not to be kept here.
      if (length === undefined || holding === undefined) return;
      const outcome = await this.#transfer.fetch({ chunk, length }, holding.others, 'damaged');
      if (outcome === 'stored') log.warn({ event: 'chunk.replaced', chunk, length });
    });
  }

  /** Reports in the background, so that copying continues while the registry has no leader. */
  #reportSettled(holdings: Holdings): void {
    this.#isReportWaiting = this.#reporting !== undefined;
    if (this.#isReportWaiting) return;
    const due = this.#settlement
      .due(holdings, performance.now())
      .flatMap(({ epoch, partitions }) =>
        inParts(partitions).map((part) => ({ epoch, partitions: part })),
      );
    if (due.length === 0) return;
    this.#reporting = this.#report(due, holdings).finally(() => {
      this.#reporting = undefined;
      if (this.#isReportWaiting) this.wake();
    });
  }

  /** A partition settles when all its replicas have reported it. So it is enough that the first one waits while leaving hosts have parts that are needed. */
  async #withoutNeededParts(
    partitions: readonly PartitionId[],
    { map, held }: Holdings,
  ): Promise<readonly PartitionId[]> {
    if (map.parityMin === undefined) return partitions;
    const { store, call } = this.#options;
    const { signal } = this.#stop;
    const open = new Set<PartitionId>();
    const check = async (partition: PartitionId): Promise<void> => {
      const { place, move } = held.get(partition) ?? {};
      if (place !== 0 || move === undefined || store.digests.of(partition).count === 0) return;
      const own = listing((after) => store.list(partition, after, REPAIR_LIMITS.pageCount));
      const parts = (await Array.fromAsync(own)).flatMap((one) => (one.isPart ? one.chunk : []));
      const covered = await coveredChunks(parts, map, { call, signal, leaving: move.from });
      if (covered.length < parts.length) open.add(partition);
    };
    await forEachOf(partitions, REPAIR_LIMITS.partitionsInFlight, check, () => signal.aborted);
    return signal.aborted ? [] : partitions.filter((partition) => !open.has(partition));
  }

  async #report(due: readonly Settled[], holdings: Holdings): Promise<void> {
    const { report, log } = this.#options;
    for (const { epoch, partitions } of due) {
      try {
        const settled = { epoch, partitions: await this.#withoutNeededParts(partitions, holdings) };
        if (settled.partitions.length === 0) continue;
        await report(settled);
        this.#settlement.reported(settled, performance.now());
        log.info({
          event: 'repair.settled',
          epoch: settled.epoch,
          partitions: settled.partitions.length,
        });
      } catch (error) {
        this.#reportFailure = error;
        return;
      }
    }
  }
}

function keysOf(differences: Iterable<Difference>): string[] {
  return [...differences].flatMap(({ holding, peers }) =>
    peers.map((peer) => `${holding.partition}/${peer}`),
  );
}

function inParts<T>(items: readonly T[]): T[][] {
  const { reportCount } = REPAIR_LIMITS;
  return Array.from({ length: Math.ceil(items.length / reportCount) }, (_, part) =>
    items.slice(part * reportCount, (part + 1) * reportCount),
  );
}
