/** Puts together what a peer does with the cluster's bucket: archiving, and the sweep. */

import type { DiskSet } from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ClusterMap,
  HoldfastError,
  levelOf,
  type PeerNumber,
  partitionOf,
  placementOf,
} from '@holdfast/protocol';
import type { ChunkPeers, Orphans } from '@holdfast/repair';
import { REPAIR_LIMITS } from '@holdfast/repair/limits';
import { type Log, pause, type Rounds, type Workers } from '@holdfast/runtime';
import type { WireServer } from '@holdfast/wire';
import { Archiver } from './archiver.ts';
import { serveBucket } from './bucket-calls.ts';
import type { ErasureWork } from './erasure/erasure-work.ts';
import { hostBootOf } from './host-boot.ts';
import { markOf } from './incarnation-mark.ts';
import type { KnownBucket } from './known-bucket.ts';
import type { ChunkBucket } from './objects/chunk-bucket.ts';
import { BucketSweep } from './sweep.ts';

/** The rest between two passes through all copies: so many milliseconds, and so many times as long as the search took. */
const PASS_REST = { ms: 5_000, factor: 50 };
/** Milliseconds before the first sweep, and after one that has failed, at most. */
const SWEEP_RETRY_MS = 600_000;
/** Milliseconds between two renewals of the hold, and before another try. */
const HOLD = { renewMs: 60_000, retryMs: 5_000 };
/** Milliseconds without archiving after `bucket set` has asked for stubs: time to switch, or to copy the last objects. */
const PAUSE_MS = 120_000;

/** What of a peer its work with the bucket needs. */
export interface BucketWorkParts {
  readonly self: PeerNumber;
  readonly map: { readonly current: ClusterMap | undefined };
  readonly config: { readonly orphanAgeMs: number; readonly dataDirectory: string };
  readonly wire: WireServer;
  readonly log: Log;
  readonly workers: Workers;
  readonly known: KnownBucket;
  readonly store: DiskSet;
  readonly orphans: Pick<Orphans, 'among'>;
  readonly call: ChunkPeers['call'];
  readonly erasure: Pick<ErasureWork, 'toCopies'>;
}

/** A peer's work with the bucket. */
export interface BucketWork {
  start(): void;
  close(): Promise<void>;
  /** Objects that this cluster does not need, and that its last sweep has kept since others may. */
  keptObjects(): number;
}

/** It begins with its `start`, when other peers can be reached. */
export function openBucketWork(parts: BucketWorkParts): BucketWork {
  const { config, store } = parts;
  const { rounds: archiving, pauseArchiving } = archiveInRounds(parts);
  const sweeping = sweepInRounds(parts);
  const all = [archiving, ...sweeping.rounds];
  serveBucket(parts.wire, { boot: () => hostBootOf(config.dataDirectory), store, pauseArchiving });
  return {
    keptObjects: sweeping.keptObjects,
    start() {
      parts.known.start();
      for (const rounds of all) rounds.start();
    },
    async close() {
      await Promise.all([parts.known.close(), ...all.map((rounds) => rounds.stop())]);
    },
  };
}

function running(map: ClusterMap | undefined): PeerNumber[] {
  return (map?.peers ?? []).filter(({ state }) => state === 'up').map(({ number }) => number);
}

function archiveInRounds({ self, map, workers, known, store, call, erasure }: BucketWorkParts): {
  readonly rounds: Rounds;
  readonly pauseArchiving: () => Promise<void>;
} {
  let paused: { readonly bucket: ChunkBucket | undefined; readonly untilMs: number } | undefined;
  let archiving: { readonly stop: AbortController; readonly pass: Promise<unknown> } | undefined;
  const replicasOf = (chunk: ChunkId): PeerNumber[] => {
    const up = running(map.current);
    const placed = map.current && placementOf(map.current, partitionOf(chunk)).replicas;
    return (placed ?? []).filter((peer) => up.includes(peer));
  };
  const rounds = workers.add('archiving', PASS_REST.ms, async (signal, failed) => {
    const { current: bucket, failure } = known;
    if (bucket === undefined) return PASS_REST.ms;
    const isPaused = paused?.bucket === bucket && performance.now() < paused.untilMs;
    // A bucket that is full still gives chunks back.
    const how = { nowMs: Date.now(), mayArchive: failure === undefined && !isPaused };
    const pausing = new AbortController();
    // A long pass must not go on with a bucket that was replaced or removed.
    const stop = AbortSignal.any([signal, known.replaced, pausing.signal]);
    const options = { signal: stop, deadlineMs: REPAIR_LIMITS.chunkMsMax };
    const readFrom = async (peer: PeerNumber, chunk: ChunkId, length: number) =>
      (await call(peer, 'chunk.read', { chunk, offset: 0, length }, options)).body;
    const confirmBucket = () => known.confirm(bucket);
    try {
      const toCopies = (chunk: ChunkId) => erasure.toCopies(chunk, stop);
      const archiver = new Archiver({
        self,
        store,
        replicasOf,
        readFrom,
        confirmBucket,
        toCopies,
        failed,
      });
      const pass = archiver.pass(bucket, how, stop);
      archiving = how.mayArchive ? { stop: pausing, pass } : undefined;
      return Math.max(PASS_REST.ms, PASS_REST.factor * (await pass));
    } catch (error) {
      known.doubt(error);
      if (!stop.aborted) failed(error);
      return PASS_REST.ms;
    }
  });
  const pauseArchiving = async (): Promise<void> => {
    paused = { bucket: known.current, untilMs: performance.now() + PAUSE_MS };
    archiving?.stop.abort();
    await Promise.allSettled([archiving?.pass]);
  };
  return { rounds, pauseArchiving };
}

/**
 * The running peer with the lowest number sweeps, once in the time after which orphans are freed. Two at once do no harm.
 * It also renews the hold, as each peer does when it starts: the next host may be rebooted at once.
 */
function sweepInRounds(parts: BucketWorkParts): {
  readonly rounds: readonly Rounds[];
  readonly keptObjects: () => number;
} {
  const { self, map, config, log, workers, known, orphans } = parts;
  const isSweeper = (): boolean => running(map.current)[0] === self;
  let [kept, hasRenewed] = [0, false];
  const isAlone = async (bucket: ChunkBucket): Promise<boolean> => {
    const isHeld = await known.renewHold(bucket);
    if (isHeld === undefined)
      throw new HoldfastError('UNREACHABLE', 'not all peers say whether they hold the bucket');
    return isHeld && (await bucket.marksBesides(markOf(map.current))).length === 0;
  };
  const holding = workers.add('bucket-hold', HOLD.retryMs, async () => {
    const bucket = known.current;
    if (bucket === undefined || (hasRenewed && !isSweeper())) return HOLD.retryMs;
    if (await isAlone(bucket)) kept = 0;
    hasRenewed = true;
    return Math.min(HOLD.renewMs, config.orphanAgeMs);
  });
  const sweep = new BucketSweep({ orphansAmong: (chunks) => orphans.among(chunks), isAlone });
  const retryMs = Math.min(config.orphanAgeMs, SWEEP_RETRY_MS);
  const sweeping = workers.add('bucket-sweep', 0, async (signal) => {
    await pause(retryMs, signal);
    const bucket = known.current;
    if (signal.aborted || bucket === undefined || !isSweeper() || levelOf(map.current) < 3)
      return 0;
    const swept = await sweep.run(bucket);
    kept = swept.kept;
    if (swept.deleted > 0) log.info({ event: 'bucket.swept', objects: swept.deleted });
    if (kept > 0) log.warn({ event: 'bucket.unclaimed', objects: kept });
    return config.orphanAgeMs - retryMs;
  });
  const keptObjects = (): number => (isSweeper() && known.current !== undefined ? kept : 0);
  return { rounds: [holding, sweeping], keptObjects };
}
