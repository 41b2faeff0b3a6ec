/** Every limit that several packages need, with its unit and its reason. */
export const LIMITS = {
  /** Bytes of one name in a directory (POSIX NAME_MAX on Linux file systems). */
  nameBytesMax: 255,
  /** Bytes of a symbolic link's target (PATH_MAX - 1). */
  symlinkBytesMax: 4095,
  /** Bytes of a file: what a JavaScript number counts exactly. */
  fileBytesMax: Number.MAX_SAFE_INTEGER,
  /** Hard links of one inode (ext4 has 65,000). */
  linksMax: 65_000,
  /** Bytes of one extended attribute's value and of all of an inode (XATTR_SIZE_MAX). */
  xattrValueBytesMax: 65_536,
  xattrTotalBytesMax: 131_072,
  /** Bytes of an extended attribute's name (XATTR_NAME_MAX). */
  xattrNameBytesMax: 255,
  /** Milliseconds for which a host's certificate is valid. It is renewed when a third is left. */
  certificateValidMs: 365 * 86_400_000,
  /** Bytes of one chunk. */
  chunkBytesMax: 4 * 1024 * 1024,
  /** Milliseconds for one replica to take and flush a chunk. */
  chunkWriteMs: 10_000,
  /** Bytes that one checksum covers, in a chunk and on the wire. */
  checksumBlockBytes: 64 * 1024,
  /**
   * Bytes of a write that is stored in the log as an inline extent. Never lower it: shards rely on
   * it for the extents that they have stored.
   */
  inlineBytesMax: 32 * 1024,
  /** Small files that share a chunk, which stays until the last of them is gone or it is repacked. */
  chunkFilesMax: 128,
  /** Bytes of one FUSE read or write. */
  ioBytesMax: 1024 * 1024,
  /** Bytes of one framed message: a chunk and its header. */
  frameBytesMax: 5 * 1024 * 1024,
  /** Bytes of one log entry: an inline write and its names. */
  entryBytesMax: 1024 * 1024,
  /** The same for a batch since feature level 3, whose small writes stay in it if no chunk can be stored. */
  batchBytesMax: 3.5 * 1024 * 1024,
  /** Steps of one batch. The shard applies them in one go and does nothing else meanwhile. */
  batchStepsMax: 1024,
  /** Steps of one volume that may await write-back on a host. Beyond that, programs wait. */
  unsentStepsMax: 8192,
  /**
   * Bytes of such steps, over all volumes of a mount. Their small writes may be packed into chunks.
   */
  unsentBytesMax: 32 * 1024 * 1024,
  /** Chunk bytes that a mount has acknowledged but not yet stored. Beyond that, programs wait. */
  dirtyBytesMax: 32 * 1024 * 1024,
  /** Bytes of a writer's chunks that still have a copy in flight. Beyond that, its writes wait. */
  unfinishedBytesMax: 64 * 1024 * 1024,
  /** Milliseconds for which a mount relies on a space reservation that a peer has confirmed. */
  spaceKnownMs: 5_000,
  /** Milliseconds for which a writer caches a volume's number of copies. */
  policyKnownMs: 10_000,
  /** Replies of one session kept for retries, and so also its maximum of requests in flight. */
  sessionRequestsMax: 1024,
  /** Milliseconds without a heartbeat after which a session expires. */
  sessionLeaseMs: 10_000,
  /**
   * The same for a mount whose process has ended while its host's peer is up, or whose host is
   * being upgraded. Its programs still have their files open, and a new process resumes the session.
   * At a load of 30, such a process took 11 s to start.
   */
  sessionReturnMs: 60_000,
  /**
   * Milliseconds without a heartbeat after which a write delegation is revoked, if the holder's
   * process has ended but its host is up. Until then, the next process can still write its changes
   * back. This is below operationWaitMs, so that waiting operations do not time out.
   */
  exclusiveReturnMs: 20_000,
  /** Milliseconds after its last acknowledged heartbeat when a session must distrust its caches. */
  sessionTrustMs: 6_000,
  /** Milliseconds between a session's heartbeats. */
  sessionKeepaliveMs: 1_000,
  /** Milliseconds after which a session that waits for a lock gets a reply and must ask again. */
  lockWaitMs: 4_000,
  /** Milliseconds that an operation waits for a quorum before it fails (P4). */
  operationWaitMs: 30_000,
  /** Volumes that a cluster may ever create: 24 bits of a FUSE node id, of which snapshots take a part. */
  volumesMax: 2 ** 22 - 1,
  /** Inodes that a volume may ever create: 40 bits of a FUSE node id, one of them for `.snapshots`. */
  inodesMax: 2 ** 40 - 2,
  /** Bytes of a volume's name. */
  volumeNameBytesMax: 255,
  /** Open sessions of one shard: an unlinked file remembers each of them. */
  sessionsMax: 4096,
  /** Bytes of the path of a unix socket: sun_path of unix(7) without its final zero. */
  socketPathBytesMax: 107,
  /** Sessions that may hold a delegation of one volume. Any change recalls them all. */
  delegationHoldersMax: 64,
  /** Subtree delegations that one session may hold in one volume. */
  delegatedDirectoriesMax: 256,
  /** Subtree delegations of all sessions in one volume. All are stored in one record. */
  delegatedInVolumeMax: 1024,
  /** No-cache subtrees of one volume. All are stored in one record. */
  noCacheSubtreesMax: 32,
  /** Ended sessions that a shard remembers, so that a late command cannot revive one. */
  sessionsEndedMax: 65_536,
  /** Locks on one inode, of both families: they are one record. */
  locksPerInodeMax: 4096,
  /** Chunks that a peer asks a shard about at a time. */
  knownChunksMax: 1024,
  /** Ranges of one write-extents, move-inline or repack. */
  writeExtentsMax: 4096,
  /** Files of one note-accesses: bounds the time for which it holds up a shard. */
  accessesMax: 256,
  /** Bytes that one fallocate or write-extents covers: bounds the work of one log entry. */
  allocateBytesMax: 1024 * 1024 * 1024,
  /** Bytes that programs expect a disk to allocate together: see `claimsBlocks` of 'write-extents'. */
  claimedBlockBytes: 4096,
  /** Bytes that one query for extents covers. They may all be inline, and must fit in a frame. */
  extentsViewBytesMax: 4 * 1024 * 1024,
  /** Entries of one reply to read-directory. A larger count is capped, not refused. */
  directoryEntriesMax: 1024,
  /** Directories between one that is moved and the root: bounds the search for a loop. */
  directoryDepthMax: 16_384,
  /** Snapshots of one volume: their generations are one record. */
  snapshotsMax: 4096,
  /** Changes in one reply to 'difference'. A larger count is capped, not refused. */
  differencesMax: 1024,
  /** Voters of one shard. */
  votersMax: 5,
} as const;

/**
 * Clamps a time, in nanoseconds since 1970, to what 64 bits hold: the years 1677 to 2262. Local
 * file systems clamp times to their range too.
 */
export function storableTime(ns: bigint): bigint {
  const [least, most] = [-(2n ** 63n), 2n ** 63n - 1n];
  if (ns < least) return least;
  return ns > most ? most : ns;
}
