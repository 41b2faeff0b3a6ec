/** Puts together what a peer does with the cluster's bucket: archiving, and the sweep. */
import type { DiskSet } from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ClusterMap,
  type PeerNumber,
  partitionOf,
  placementOf,
} from '@holdfast/protocol';
import type { ChunkPeers, Orphans } from '@holdfast/repair';
import { REPAIR_LIMITS } from '@holdfast/repair/limits';
import { type Log, pause, Rounds } from '@holdfast/waiting';
import { Archiver } from './bucket/archiver.ts';
import { markOf } from './bucket/incarnation-mark.ts';
import type { KnownBucket } from './bucket/known-bucket.ts';
import { BucketSweep } from './bucket/sweep.ts';

/** The rest between two passes through all copies: so many milliseconds, and so many times as long as the search took. */
const PASS_REST = { ms: 5_000, factor: 50 };
/** Milliseconds before the first sweep, and after one that has failed, at most. */
const SWEEP_RETRY_MS = 600_000;

/** What of a peer its work with the bucket needs. */
export interface BucketWorkParts {
  readonly self: PeerNumber;
  readonly map: { readonly current: ClusterMap | undefined };
  readonly config: { readonly orphanAgeMs: number };
  readonly log: Log;
  readonly known: KnownBucket;
  readonly store: DiskSet;
  readonly orphans: Pick<Orphans, 'among'>;
  readonly call: ChunkPeers['call'];
}

/** It begins with its `start`, when other peers can be reached. */
export function openBucketWork(parts: BucketWorkParts): { start(): void; close(): Promise<void> } {
  const all = [archiveInRounds(parts), sweepInRounds(parts)];
  return {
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

function archiveInRounds({ self, map, log, known, store, call }: BucketWorkParts): Rounds {
  const replicasOf = (chunk: ChunkId): PeerNumber[] => {
    const up = running(map.current);
    const placed = map.current && placementOf(map.current, partitionOf(chunk)).replicas;
    return (placed ?? []).filter((peer) => up.includes(peer));
  };
  return new Rounds(async (signal) => {
    const { current: bucket, failure } = known;
    if (bucket === undefined) return PASS_REST.ms;
    // A bucket that is full still gives chunks back.
    const how = { nowMs: Date.now(), mayArchive: failure === undefined };
    // A long pass must not go on with a bucket that was replaced or removed.
    const stop = AbortSignal.any([signal, known.replaced]);
    const options = { signal: stop, deadlineMs: REPAIR_LIMITS.chunkMsMax };
    const readFrom = async (peer: PeerNumber, chunk: ChunkId, length: number) =>
      (await call(peer, 'chunk.read', { chunk, offset: 0, length }, options)).body;
    const confirmBucket = () => known.confirm(bucket);
    try {
      const archiver = new Archiver({ self, store, replicasOf, readFrom, confirmBucket, log });
      const searchMs = await archiver.pass(bucket, how, stop);
      return Math.max(PASS_REST.ms, PASS_REST.factor * searchMs);
    } catch (error) {
      known.doubt(error);
      return PASS_REST.ms;
    }
  });
}

/** The running peer with the lowest number sweeps, once in the time after which orphans are freed. Two at once do no harm. */
function sweepInRounds({ self, map, config, log, known, orphans }: BucketWorkParts): Rounds {
  const sweep = new BucketSweep({
    orphansAmong: (chunks) => orphans.among(chunks),
    mark: () => markOf(map.current),
  });
  const retryMs = Math.min(config.orphanAgeMs, SWEEP_RETRY_MS);
  return new Rounds(async (signal) => {
    await pause(retryMs, signal);
    const bucket = known.current;
    if (signal.aborted || bucket === undefined || running(map.current)[0] !== self) return 0;
    try {
      const objects = await sweep.run(bucket);
      if (objects > 0) log.info({ event: 'bucket.swept', objects });
      return config.orphanAgeMs - retryMs;
    } catch (error) {
      if (!signal.aborted) log.warn({ event: 'bucket.unswept', error });
      return 0;
    }
  });
}
