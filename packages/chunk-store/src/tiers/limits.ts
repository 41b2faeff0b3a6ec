/** Limits of the mover, with the reason of each. */
export const TIER_LIMITS = {
  /** Milliseconds between two looks for work. */
  lookMs: 5_000,
  /** Chunks that move at a time: they share their flushes, and take at most 64 MiB of memory. */
  chunksInFlight: 16,
  /** When the SSDs are fuller than the high share, copies move down until the low one. The rest is for bursts of writes. */
  highShare: 0.8,
  lowShare: 0.7,
  /** Copies of volumes with `class=ssd` move up until this share. Compaction needs the rest. */
  pinnedShare: 0.9,
  /** Seconds within which two reads make a copy hot. It is less than a day, so that a nightly job does not. */
  hotSeconds: 12 * 3_600,
  /** Milliseconds after which a read counts as another one. A scan is through a chunk sooner. */
  warmAfterMs: 120_000,
  /** Milliseconds after which a copy that has not become warm is compressed where it is: a week. */
  compressAfterMs: 7 * 86_400_000,
  /** Chunks that are remembered for the next round. Others are found by their next read, or by the survey. */
  dueMax: 65_536,
  /** The coldest copies that one search of the SSDs keeps: minutes of moving. */
  coldestMax: 8_192,
  /** The rest after that search is so many times as long as it took. */
  searchRestFactor: 10,
  /** Milliseconds between the beginnings of two surveys of all copies, at most. */
  surveyMs: 6 * 3_600_000,
  /** Milliseconds that a round spends on the survey, and that it rests after each page of an index. */
  surveySliceMs: 5_000,
  surveyRestMs: 10,
  /** Smaller chunks are never archived: a request costs more than the bucket saves on them. */
  archivedBytesMin: 64 * 1024,
  /** An archived chunk that has become hot comes back only while this share of the disks is free. */
  returnFreeShare: 0.2,
  /** Compression in place and the return of a volume leave this share to writers. It is less than that at which compaction hurries. */
  spareShare: 0.05,
} as const;
