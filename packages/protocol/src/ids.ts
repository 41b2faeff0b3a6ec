/**
 * Identifiers that cross process borders. Each is a distinct type, so that the compiler refuses a
 * peer where a shard is meant; all numbers are safe integers (below 2^53).
 */

declare const brand: unique symbol;
type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/** A peer's number in its cluster: 1, 2, 3 …; given by the system shard at join, never used again. */
export type PeerNumber = Brand<number, 'PeerNumber'>;
/** A Raft group. 0 is the system shard; 1 … are volume shards. */
export type ShardId = Brand<number, 'ShardId'>;
/**
 * A volume's number, 1 … 2^22-1, never used again; 0 stands for the list of volumes itself. In a
 * {@link NodeReference} also the number of a snapshot, see {@link SNAPSHOT_NUMBERS_FROM}.
 */
export type VolumeNumber = Brand<number, 'VolumeNumber'>;
/** An inode within its volume, 1 … 2^40-2, never used again; 1 is the volume's root directory. */
export type InodeNumber = Brand<number, 'InodeNumber'>;
/** One mount's or program's lease with the shards: 16 lower-case hexadecimal digits, chosen at random. */
export type SessionId = Brand<string, 'SessionId'>;
/** A chunk: 32 lower-case hexadecimal digits, see {@link makeChunkId}. */
export type ChunkId = Brand<string, 'ChunkId'>;
/** A placement unit, 0 … 16383. */
export type PartitionId = Brand<number, 'PartitionId'>;
/** Version of the cluster map; grows by one with each change. */
export type Epoch = Brand<number, 'Epoch'>;

/**
 * The session of commands that a shard's leader issues itself (expire-session, reclaim,
 * chunks-collected, init-volume ...). It is always open, keeps no replies, and is never accepted
 * from the wire.
 */
export const INTERNAL_SESSION = '0000000000000000' as SessionId;

export const SYSTEM_SHARD = 0 as ShardId;
export const ROOT_INODE = 1 as InodeNumber;
/** The pseudo volume whose root lists the volumes. */
export const ROOT_VOLUME = 0 as VolumeNumber;
/**
 * A mount assigns the numbers from here up to 2^23-1 to snapshots; no volume has one. Higher
 * numbers are unused, because `st_ino` would be negative in programs that treat it as signed.
 */
export const SNAPSHOT_NUMBERS_FROM = 2 ** 22;
/** How many numbers there are for snapshots. */
export const SNAPSHOT_NUMBERS = 2 ** 22;
/** The inode number that a mount gives to `.snapshots`. No real inode has it. */
export const SNAPSHOTS_INODE = (2 ** 40 - 1) as InodeNumber;
/**
 * A reader protects a snapshot from scheduled removal with a read lock on the volume's root, at
 * this offset plus the snapshot's generation. No program locks such high offsets.
 */
export const SNAPSHOT_HOLDS_AT = 2 ** 51;
/** Locks on a volume's root from this byte on stand for snapshots, not for bytes. */
export const HOLDS_FROM = 2 ** 50;
/** The byte that a receive into the volume locks. The lock ends with the receiving process. */
export const RECEIVES_AT = HOLDS_FROM + 2 ** 45;
/** The byte that an in-place restore of the volume locks in the same way. */
export const RESTORES_AT = RECEIVES_AT + 2;
/** While a session has locked this byte, no other one can change the volume. From feature level 3 on. */
export const SEALED_AT = RECEIVES_AT + 4;
/** A read lock on this byte says that the session fills the volume from a backup, so its quota does not hold for that session. From feature level 4 on. */
export const FILLS_AT = RECEIVES_AT + 6;
export const PARTITION_COUNT = 16_384;

const CHUNK_ID_PATTERN = /^[0-3][0-9a-f]{31}$/;
const SESSION_ID_PATTERN = /^[0-9a-f]{16}$/;

/** Largest {@link madeAtOf} and counter of a chunk's id: 8 hexadecimal digits each. */
export const CHUNK_NUMBERS_MAX = 2 ** 32 - 1;

/**
 * Builds a chunk's id: 4 hexadecimal digits of its partition, 12 of the writer (48 random bits, new for
 * each client process; but see chunkWriterOf), 8 of `madeAt`, 8 of the writer's counter (both 0 … {@link CHUNK_NUMBERS_MAX}; no
 * writer uses the same two twice). Throws RangeError outside these ranges.
 */
export function makeChunkId(
  partition: PartitionId,
  writer: string,
  counter: number,
  madeAt = 0,
): ChunkId {
  if (!Number.isInteger(partition) || partition < 0 || partition >= PARTITION_COUNT) {
    throw new RangeError(`partition ${partition} is outside 0 … ${PARTITION_COUNT - 1}`);
  }
  if (!/^[0-9a-f]{12}$/.test(writer)) throw new RangeError('a chunk writer has 12 hex digits');
  for (const number of [counter, madeAt]) {
    if (!Number.isInteger(number) || number < 0 || number > CHUNK_NUMBERS_MAX)
      throw new RangeError(`chunk number ${number} is outside 0 … ${CHUNK_NUMBERS_MAX}`);
  }
  const high = partition.toString(16).padStart(4, '0');
  const low = [madeAt, counter].map((number) => number.toString(16).padStart(8, '0'));
  return `${high}${writer}${low.join('')}` as ChunkId;
}

/**
 * When a chunk was made, in Unix seconds, according to its id. This is the writer's clock, or later
 * if that was below the GC watermark. Throws RangeError when the id is malformed.
 */
export function madeAtOf(chunk: ChunkId): number {
  if (!isChunkId(chunk)) throw new RangeError(`malformed chunk id '${chunk}'`);
  return Number.parseInt(chunk.slice(16, 24), 16);
}

/** The GC watermark (Unix seconds) in a CHUNK_FREED refusal; 0 if it had another cause. */
export function gcWatermarkOf(detail: Readonly<Record<string, unknown>> | undefined): number {
  const before = detail?.['gcWatermark'];
  return typeof before === 'number' && before > 0 ? before : 0;
}

/** The partition that a chunk's id carries. Throws RangeError when the id is malformed. */
export function partitionOf(chunk: ChunkId): PartitionId {
  if (!isChunkId(chunk)) throw new RangeError(`malformed chunk id '${chunk}'`);
  return Number.parseInt(chunk.slice(0, 4), 16) as PartitionId;
}

/** Whether a foreign value has the form of a chunk id. */
export function isChunkId(text: unknown): text is ChunkId {
  // The pattern alone would also match an array that contains one id.
  return typeof text === 'string' && CHUNK_ID_PATTERN.test(text);
}

/** Whether a foreign value has the form of a session id. */
export function isSessionId(text: unknown): text is SessionId {
  return typeof text === 'string' && SESSION_ID_PATTERN.test(text);
}
