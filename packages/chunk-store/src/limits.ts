import { LIMITS } from '@holdfast/protocol';

/** What records take of the disk for each byte of chunks of 32 KiB or more, with head and padding. */
const RECORD_FACTOR = 1.25;

/** Limits of a chunk store, with the reason of each. */
export const CHUNK_STORE_LIMITS = {
  /** Bytes of a segment file: small enough that compaction moves little, large enough that there are few. */
  segmentBytes: 256 * 2 ** 20,
  /** On small disks a part of the disk, so that not much of it waits in the segment that grows. */
  segmentBytesMin: 16 * 2 ** 20,
  segmentDiskFraction: 1 / 64,
  /** Under a tiny capacity a segment is at most this part of it, even below `segmentBytesMin`. */
  segmentFractionMax: 1 / 8,
  /** Bytes of one group commit: what a slow disk flushes in a fraction of a second. */
  batchBytesMax: 16 * 2 ** 20,
  /** Records of one group commit: each is three parts of one gathered write. */
  batchRecordsMax: 1024,
  /** Bytes of writes that wait or are being written; more are refused OVERLOADED. */
  pendingBytesMax: 128 * 2 ** 20,
  /** Bytes read and not yet sent, of one connection and in all; more reads wait. */
  readerBytesMax: 32 * 2 ** 20,
  totalBytesMax: 256 * 2 ** 20,
  /** Segment files open at a time. */
  openFilesMax: 64,
  /** Bytes that must be free for a mount to answer `write` early. The shares of other mounts do not count as free. */
  ampleBytes: 2 ** 30,
  recordFactor: RECORD_FACTOR,
  /** Bytes of such a mount's share: all that it may promise, and the chunks that it may be sending already. */
  reservationBytes:
    RECORD_FACTOR * (LIMITS.dirtyBytesMax + LIMITS.unsentBytesMax + LIMITS.unfinishedBytesMax),
  /** Milliseconds for which a share lasts: enough for an outage, a restart of the mount daemon, and another outage. */
  reservationMs: LIMITS.spaceKnownMs + 2 * LIMITS.operationWaitMs + LIMITS.sessionReturnMs,
  /** Mounts for which space is set aside at a time; others store their bytes before they answer. */
  holdersMax: 1024,
  /** Part of the reserve for replacing damaged chunks: holds the largest one, and leaves the peer space to lead shards. */
  repairFraction: 0.1,
  /** Part of the reserve below which nothing is written at all: index and tombstones need some of it. */
  floorFraction: 0.25,
  floorBytesMax: 16 * 2 ** 20,
  /** Bytes free on the disk before an index that it was too full for is opened again. */
  indexSpaceBytes: 8 * 2 ** 20,
  /** Milliseconds for which a look at the free space is good enough. */
  spaceValidMs: 500,
  /** Milliseconds for which the bytes of a freed chunk stay, so that it can be brought back: a day. */
  retentionMs: 24 * 3_600_000,
  /** Freed chunks that are kept take at most these fractions of the disk, and of what is free on it. */
  retainedOfDisk: 0.1,
  retainedOfFree: 0.5,
  /** Milliseconds between two looks for what need not be kept any more. */
  compactionLookMs: 60_000,
  /** Fraction of a segment that must be dead before it is compacted. */
  deadFraction: 0.4,
  /** The same when less than `shortFraction` of the store is free: then space matters more than the work of moving. */
  deadFractionShort: 0.1,
  shortFraction: 0.1,
  /** Bytes and records that compaction moves in one flush. */
  moveBytes: 8 * 2 ** 20,
  moveRecords: 64,
  /** Records that it looks up in one turn of the event loop: a segment can hold half a million. */
  lookupRecords: 1024,
  /** Bytes that it may move even on a very full disk: a segment without live chunks may still hold tombstones. */
  movableBytesMin: 2 ** 20,
  /** Milliseconds until compaction tries again when writers or a full disk were in its way. */
  compactionRetryMs: 4000,
  /** Bytes per second that compaction moves, so that others get the disk too. */
  moveBytesPerSecond: 32 * 2 ** 20,
  /** Milliseconds within which all that is stored is read and checked: a week. */
  scrubPeriodMs: 7 * 24 * 3_600_000,
  /** Bytes per second that are read for that at least: small stores are through earlier. */
  scrubBytesPerSecond: 2 ** 20,
  /** The share of the period in which that is done, unless it would have to read faster than compaction moves. */
  scrubShare: 1 / 4,
  /** Bytes after which it is noted how far it came. */
  scrubNoteBytes: 64 * 2 ** 20,
  /** Milliseconds from a start to the first round, and between two at least. */
  scrubRestMs: 600_000,
  /** Chunks remembered as damaged; more are found again when they are read. */
  damagedMax: 10_000,
  /** Bytes written after which the index notes how far it knows the segments. */
  checkpointBytes: 64 * 2 ** 20,
} as const;
