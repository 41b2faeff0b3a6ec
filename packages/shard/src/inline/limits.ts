import { LIMITS } from '@holdfast/protocol';

/** Limits of moving inline bytes into chunks, of one shard's leader. */
export const INLINE_LIMITS = {
  /** Milliseconds for which bytes must have been left alone: a page that is written again is not moved. */
  settleMs: 10_000,
  /** Pieces of a region at which all of them move, however young: at eight times as many writers are refused. */
  crowdedPieces: 1_024,
  /**
   * Chunks of which a region shows something at which it is rewritten as one piece: so much of them as is
   * overwritten is space that nobody uses, and they stay until the last region has released them.
   */
  scatteredChunks: 64,
  /** Small writes to a region since it was last looked at after which it is looked at without delay. */
  crowdingWrites: 512,
  /** Volumes whose crowded regions are moved at a time. Each may take `cacheBytes` and a chunk of memory. */
  crowdedVolumes: 4,
  /** Bytes a second that are moved, and what a command adds to them: clients come first. */
  bytesPerSecond: 32 * 2 ** 20,
  commandBytes: 4_096,
  /** Bytes of chunks that a round keeps in memory while it rewrites regions. */
  cacheBytes: 32 * 2 ** 20,
  /** Files that one look at the list of files takes. */
  filesPerLook: 256,
  /** Files written lately whose last look is remembered; others settle as a whole. */
  filesRemembered: 16_384,
  /** Files that share a chunk. */
  filesPerChunk: LIMITS.chunkFilesMax,
  /** Commands that refer to one chunk. */
  partsPerChunk: 1_024,
  /** Ranges of one move-inline. */
  rangesPerPart: 2_048,
  /** Milliseconds between looks at the list of files, and after an outage. */
  intervalMs: 2_500,
  failedMs: 10_000,
  /** A chunk is repacked when less than this share of it is used: so at most one byte is copied for two that are freed. */
  sparseShare: 1 / 3,
  /** The same while a volume's chunks take more than `bloatedTimes` what is used of them. So it never stays above twice that. */
  bloatedShare: 1 / 2,
  bloatedTimes: 1.7,
  /** Chunks that snapshots show are repacked while their unused bytes exceed this share of the files. It counts towards `bloatedTimes`. */
  pinnedWasteShare: 0.35,
  /** But not those of which this much is used: more than nine bytes would be copied for one that is freed. */
  denseShare: 0.9,
  /** Bytes of them that are copied after one search, which reads the records of all snapshots. */
  pinnedBytesMax: 2 ** 30,
  /** Pieces in all versions of the regions that are repacked into one chunk. Each takes every peer about half a microsecond. */
  piecesPerChunk: 131_072,
  /**
   * References from regions to chunks, in all regions that are repacked into one chunk. The first change of a region
   * after a snapshot counts each of them again, which takes every peer about 20 µs.
   */
  referencesPerChunk: 4_096,
  /** Age up to which a chunk is not repacked: the rest of it may soon be overwritten too. */
  youngSeconds: 3,
  /** Unused bytes in such chunks from which on a volume is repacked. */
  wastedBytesMin: 4 * 2 ** 20,
  /** Chunks that one search of a volume remembers, and bytes that are copied after it. */
  sparseChunksMax: 65_536,
  repackedBytesMax: 256 * 2 ** 20,
  /** Milliseconds between two searches of a volume: at least, and for each record that the last one read. */
  repackMs: 60_000,
  restMsPerRecord: 5,
  /** The same for a search of its snapshots' records, which is due only when they have changed. */
  pinnedRestMsPerRecord: 1,
  /** Milliseconds between two looks for changes of which no command tells, such as the end of a clone. */
  pinnedLookMs: 600_000,
  /** A volume is searched earlier when this share of its bytes was written since: waste grows with writes, not with time. */
  writtenShare: 1 / 8,
  /** Milliseconds of a pause within a search, and between two volumes. */
  lookPauseMs: 20,
} as const;

/** The same, to be changed in tests. */
export type InlineLimits = { readonly [Name in keyof typeof INLINE_LIMITS]: number };
