/** What a chunk store is opened with. */
import type { ChunkId, HoldfastError } from '@holdfast/protocol';
import type { Workers } from '@holdfast/runtime';
import type { Registry } from 'prom-client';
import type { ChunkMetrics } from './metrics.ts';
import type { ReservationLimits } from './space-reservations.ts';

/** Options of ChunkStore.open. */
export interface ChunkStoreOptions {
  /** Where metrics are registered. */
  readonly registry: Registry;
  /** Runs the scrub and compaction. */
  readonly workers?: Workers;
  /** Metrics that several stores share. Then none are registered. */
  readonly metrics?: ChunkMetrics;
  /** Present for a store on an added disk. Its directory is never made: the disk may not be mounted. */
  readonly added?: {
    /** Where the index lies, on the disk of the data directory. It is read synchronously, and a seek would stop Raft. */
    readonly stateDirectory: string;
    /** See unlessBadSector. */
    readonly witness: string;
    /** Reads that may be under way at a time. */
    readonly readThreads: number;
  };
  /** Bytes that chunks may take; 0: all of the disk but the reserve. */
  readonly capacityBytes?: number;
  /** For tests. */
  readonly segmentBytes?: number;
  readonly reserveBytes?: number;
  readonly moveBytesPerSecond?: number;
  readonly checkpointBytes?: number;
  readonly promises?: Partial<ReservationLimits> | undefined;
  /** Milliseconds for which the bytes of freed chunks stay while there is space. A day. */
  readonly retentionMs?: number;
  /** Milliseconds since the epoch. */
  readonly nowMs?: () => number;
  /** See CompactionParts. */
  readonly beforeLoss?: (chunks: readonly ChunkId[]) => Promise<unknown>;
  /** Told of a freed chunk that was asked for and is still here. */
  readonly onFreedRead?: (chunk: ChunkId) => void;
  /** Told that the index is damaged: it is made anew when the store is opened again, which should be soon. */
  readonly onIndexDamage?: (error: unknown) => void;
  /** Told of damage found, once for each place. */
  readonly onDamage?: (fields: Readonly<Record<string, unknown>>) => void;
  /** Told once when the disk has failed: chunks can be read, and none written until it is opened anew. */
  readonly onFailure?: (error: HoldfastError) => void;
}
