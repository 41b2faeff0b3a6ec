/** Limits of the mover, with the reason of each. */
export const TIER_LIMITS = {
  /** Milliseconds between two looks for work. */
  lookMs: 5_000,
  /** Chunks that move at a time: they share their flushes, and take at most 64 MiB of memory. */
  chunksInFlight: 16,
} as const;
