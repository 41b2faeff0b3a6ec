/** Limits of a peer's set of disks, with the reason of each. */
export const DISK_LIMITS = {
  /** Disks of one peer. Each costs an index, and a lookup for every chunk that is not here. */
  disksMax: 32,
  /** Milliseconds between two probes of an added disk. */
  probeMs: 2_000,
  /** Milliseconds that an operation may wait before new chunks prefer other disks, and the probe also writes. */
  stallMs: 2_000,
  /** Milliseconds without an answer to the probe after which a disk is out. A slow disk flushes a full batch sooner. */
  hangMs: 15_000,
  /** Threads of libuv's pool that may read an added disk. One that hangs must leave some for the log and the other disks. */
  readThreads: Math.max(2, Math.floor((Number(process.env['UV_THREADPOOL_SIZE']) || 4) / 4)),
} as const;
