/** The pace of repair. Each limit can be set for a peer. */
export interface RepairLimits {
  /** Milliseconds between comparisons of digests while nothing happens. */
  readonly intervalMs: number;
  /** Milliseconds until a difference is checked again, since writes in flight differ briefly. */
  readonly confirmMs: number;
  /** Milliseconds that a round spends on each of damaged, missing and stray chunks, before digests are compared anew. */
  readonly sliceMs: number;
  /** Chunks, and their bytes, that are being copied at a time. */
  readonly chunksInFlight: number;
  readonly bytesInFlight: number;
  /** Bytes copied per second; Infinity: as fast as it goes. */
  readonly bytesPerSecond: number;
}

export const REPAIR_DEFAULTS: RepairLimits = {
  intervalMs: 10_000,
  confirmMs: 1_000,
  sliceMs: 10_000,
  chunksInFlight: 8,
  bytesInFlight: 16 * 2 ** 20,
  bytesPerSecond: 100 * 2 ** 20,
};

/** Fixed limits, each with its reason. */
export const REPAIR_LIMITS = {
  /** Partitions listed at a time: while one waits for a listing, others copy. */
  partitionsInFlight: 8,
  /** Chunks of one page of a listing. */
  pageCount: 1_000,
  /** Missing chunks gathered before they are copied. */
  batchCount: 64,
  /** Partitions of one report: its entry in the log stays small. */
  reportCount: 8_192,
  /** Milliseconds for a peer to answer with digests or a page, and with a chunk. */
  answerMsMax: 10_000,
  chunkMsMax: 30_000,
  /** Milliseconds for which a round waits for digests; later answers serve the next one. */
  askMsMax: 2_000,
  /** The backoff for a peer that did not reply, in milliseconds. It doubles within these bounds. */
  retryMsMin: 1_000,
  retryMsMax: 30_000,
  /** Milliseconds to the next round when a peer did not answer, or had an older map than ours. */
  soonMs: 1_000,
  /** The minimum milliseconds between rounds, so that several new maps coalesce into one round. */
  gapMs: 200,
  /**
   * The longest backoff, in rounds, for dropping a spare copy that the replicas still want. That is
   * over an hour in an idle cluster.
   */
  spareRoundsMax: 512,
  /** Milliseconds between searches for orphan chunks: a quarter of their age, within bounds. */
  orphanIntervalMsMin: 1_000,
  orphanIntervalMsMax: 6 * 3_600_000,
  /** The most milliseconds until the first search, and until the retry of a failed one. */
  orphanRetryMs: 60_000,
  /** The most peers that a repair is told to fetch from. */
  holdersMax: 64,
  /** Chunks that one call undeletes. Their bytes are written again. */
  undeleteCount: 16,
  /** Milliseconds between the queries of a search, to leave the shards time for their clients. */
  orphanBatchMs: 1_000,
  /**
   * The least and most milliseconds between scans of a volume whose number of copies was changed.
   * Repeated scans catch chunks that an outage delayed, and index files that were rebuilt.
   */
  copiesAgainMs: 60_000,
  copiesAgainMsMax: 6 * 3_600_000,
  /** Milliseconds of rest when the store is overloaded, and when it is full or broken. */
  overloadedMs: 500,
  fullMs: 30_000,
} as const;
