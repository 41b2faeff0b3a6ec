/** Limits of one mount, each with its unit and reason. */
export const MOUNT_LIMITS = {
  /** Requests of one volume that run at once: fewer than changesMax, so that a stuck volume leaves capacity for others. */
  runningPerVolumeMax: 64,
  /** Changes that run at once. A session has 112 request numbers and queues further changes. Some changes need two numbers. */
  changesMax: 96,
  /** Write-backs of mapped pages that may run beyond changesMax, because changes may be waiting for them. */
  writeBacksMin: 16,
  /** Requests that were read and are queued. Then reading stops, and further ones wait in the kernel. See Dispatcher.onNotifying. */
  queuedMax: 1024,
  /** Bytes of their payload. */
  queuedBytesMax: 64 * 1024 * 1024,
  /**
   * Requests that wait for a lock; more are refused. They must not stop reading: an unlock comes that way
   * too. Each is a call to a shard's leader, and a connection has 1,024 of these for everything.
   */
  lockWaitsMax: 512,
  /** Milliseconds between checks whether the caller of an interrupted request is being killed. */
  fatalCheckMs: 250,
  /** Milliseconds between two tries of I/O on the image of a block volume. */
  imageRetryMs: 1_000,
  /** Milliseconds that a stopping daemon gives to requests under way; the next daemon gets the rest again. */
  stopWaitMs: 5_000,
  /** Request ids answered EIO in one turn of the event loop, on kernels without RESEND. */
  lostAnswersPerTurn: 1000,
  /** Growth of the lowest unanswered id after which it is written down, on kernels without RESEND. */
  watermarkStep: 4096,
  /** Milliseconds that the return of a write delegation waits for pages which were stored before an unlock. */
  unlockedStoresMs: 5_000,
} as const;
